package farthing.client;

import farthing.v1.Accounts;
import farthing.v1.Common.Refusal;
import farthing.v1.TransfersOuterClass;
import io.grpc.Status;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Reads the fields of responses. Any exception marks the response as malformed. */
final class Decode {
  private Decode() {}

  static <A, B> List<B> each(List<A> items, Function<? super A, B> convert) {
    List<B> converted = new ArrayList<>(items.size());
    for (A item : items) {
      converted.add(convert.apply(item));
    }
    return Collections.unmodifiableList(converted);
  }

  static <T> List<T> exactly(int count, List<T> items) {
    if (items.size() != count) {
      throw new IllegalStateException(items.size() + " results, expected " + count);
    }
    return items;
  }

  static Optional<UUID> optionalId(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(UUID.fromString(text));
  }

  static Optional<Instant> optionalTime(long timestamp) {
    return timestamp == 0 ? Optional.empty() : Optional.of(Instant.EPOCH.plusNanos(timestamp));
  }

  /** Reads an amount that already has its decimals. */
  static BigDecimal decimal(String text) {
    return text.isEmpty() ? BigDecimal.ZERO : new BigDecimal(text);
  }

  static Optional<BigDecimal> optionalDecimal(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(decimal(text));
  }

  static BigDecimal amount(String text, int scale) {
    return decimal(text).setScale(Check.scale(scale));
  }

  static Optional<BigDecimal> optionalAmount(String text, int scale) {
    return text.isEmpty() ? Optional.empty() : Optional.of(amount(text, scale));
  }

  /**
   * Returns the name of a protobuf constant, which is null if unknown, in lower case and without
   * its prefix.
   */
  static String name(Enum<?> constant, String prefix, int number) {
    return constant == null
        ? "unknown_" + number
        : constant.name().substring(prefix.length()).toLowerCase(Locale.ROOT);
  }

  static <E extends Enum<E>> E constant(int number, E unknown) {
    E[] constants = unknown.getDeclaringClass().getEnumConstants();
    return number >= 0 && number < constants.length ? constants[number] : unknown;
  }

  static String status(String status) {
    if (status.isEmpty()) {
      throw new IllegalStateException("a result has no status");
    }
    return status;
  }

  static Optional<FarthingException> refusal(String status, Refusal refusal) {
    if (!status.equals("refused")) {
      return Optional.empty();
    }
    return Optional.of(
        Failure.refusal(refusal.getReason(), refusal.getMessage(), Status.Code.UNKNOWN)
            .toException());
  }

  static Account account(Accounts.Account wire, int scale) {
    ByteBuffer bytes = PackedItem.blank(id(wire.getId()), Integer.toUnsignedLong(wire.getLedger()));
    PackedItem.put(bytes, Account.DEBITS_PENDING, units(wire.getDebitsPending(), scale));
    PackedItem.put(bytes, Account.DEBITS_POSTED, units(wire.getDebitsPosted(), scale));
    PackedItem.put(bytes, Account.CREDITS_PENDING, units(wire.getCreditsPending(), scale));
    PackedItem.put(bytes, Account.CREDITS_POSTED, units(wire.getCreditsPosted(), scale));
    return new Account(bytes)
        .withCode(wire.getCode())
        .withFlagBits(bits(wire.getFlagsValueList()))
        .withUserData128(id(wire.getUserData128()))
        .withUserData64(wire.getUserData64())
        .withUserData32(wire.getUserData32())
        .withTimestamp(wire.getTimestamp());
  }

  static Transfer transfer(TransfersOuterClass.Transfer wire, int scale) {
    Units units =
        wire.getAll() || wire.getAsMuchAsPossible() ? Units.ALL : units(wire.getAmount(), scale);
    return Transfer.of(
            id(wire.getId()),
            id(wire.getDebitAccountId()),
            id(wire.getCreditAccountId()),
            units,
            Integer.toUnsignedLong(wire.getLedger()))
        .withPendingId(id(wire.getPendingId()))
        .withTimeout(Duration.ofSeconds(Integer.toUnsignedLong(wire.getTimeoutS())))
        .withCode(wire.getCode())
        .withFlagBits(bits(wire.getFlagsValueList()))
        .withUserData128(id(wire.getUserData128()))
        .withUserData64(wire.getUserData64())
        .withUserData32(wire.getUserData32())
        .withTimestamp(wire.getTimestamp());
  }

  private static UUID id(String text) {
    return optionalId(text).orElse(Ids.NONE);
  }

  private static Units units(String text, int scale) {
    return Units.ofMinor(amount(text, scale).unscaledValue());
  }

  private static int bits(List<Integer> flags) {
    return flags.stream().mapToInt(flag -> 1 << (flag - 1)).reduce(0, (a, b) -> a | b);
  }
}
