package farthing.client;

import com.google.gson.Gson;
import com.google.gson.TypeAdapter;
import com.google.gson.TypeAdapterFactory;
import com.google.gson.reflect.TypeToken;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonWriter;
import farthing.client.FarthingException.Kind;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/** Gson adapters for the types whose fields are packed or inaccessible. */
final class ResultAdapters implements TypeAdapterFactory {
  @Override
  public <T> TypeAdapter<T> create(Gson gson, TypeToken<T> type) {
    Class<?> raw = type.getRawType();
    if (raw == Account.class) {
      return via(gson.getAdapter(AccountJson.class), AccountJson::of, AccountJson::restore);
    } else if (raw == Transfer.class) {
      return via(gson.getAdapter(TransferJson.class), TransferJson::of, TransferJson::restore);
    }
    return via(gson.getAdapter(RefusalJson.class), RefusalJson::of, RefusalJson::restore);
  }

  /** Adapts a type through a form that Gson knows. */
  @SuppressWarnings("unchecked") // Each caller has checked that T is V.
  static <T, V, J> TypeAdapter<T> via(
      TypeAdapter<J> form, Function<V, J> encode, Function<J, V> decode) {
    return new TypeAdapter<>() {
      @Override
      public void write(JsonWriter writer, T value) throws IOException {
        boolean before = writer.getSerializeNulls();
        // A field that is left out would be read back as null instead of an empty Optional.
        writer.setSerializeNulls(true);
        try {
          form.write(writer, encode.apply((V) value));
        } finally {
          writer.setSerializeNulls(before);
        }
      }

      @Override
      public T read(JsonReader reader) throws IOException {
        return (T) decode.apply(form.read(reader));
      }
    };
  }

  private static Units parse(String units) {
    return Units.ofMinor(new BigInteger(units));
  }

  private record RefusalJson(Kind kind, String reason, String declineCause, String message) {
    static RefusalJson of(FarthingException error) {
      return new RefusalJson(
          error.kind(), error.reason(), error.declineCause(), error.getMessage());
    }

    FarthingException restore() {
      return new FarthingException(
          kind, reason, Objects.requireNonNullElse(declineCause, ""), message);
    }
  }

  private record AccountJson(
      UUID id,
      String debitsPending,
      String debitsPosted,
      String creditsPending,
      String creditsPosted,
      long ledger,
      int code,
      List<Account.Flag> flags,
      UUID userData128,
      long userData64,
      int userData32,
      long timestamp) {
    static AccountJson of(Account item) {
      return new AccountJson(
          item.id(),
          item.debitsPending().toString(),
          item.debitsPosted().toString(),
          item.creditsPending().toString(),
          item.creditsPosted().toString(),
          item.ledger(),
          item.code(),
          Stream.of(Account.Flag.values()).filter(item::has).toList(),
          item.userData128(),
          item.userData64(),
          item.userData32(),
          item.timestamp());
    }

    Account restore() {
      ByteBuffer bytes = PackedItem.blank(id, ledger);
      PackedItem.put(bytes, Account.DEBITS_PENDING, parse(debitsPending));
      PackedItem.put(bytes, Account.DEBITS_POSTED, parse(debitsPosted));
      PackedItem.put(bytes, Account.CREDITS_PENDING, parse(creditsPending));
      PackedItem.put(bytes, Account.CREDITS_POSTED, parse(creditsPosted));
      return new Account(bytes)
          .withCode(code)
          .withFlags(flags.toArray(Account.Flag[]::new))
          .withUserData128(userData128)
          .withUserData64(userData64)
          .withUserData32(userData32)
          .withTimestamp(timestamp);
    }
  }

  private record TransferJson(
      UUID id,
      UUID debit,
      UUID credit,
      String units,
      UUID pendingId,
      long timeoutSeconds,
      long ledger,
      int code,
      List<Transfer.Flag> flags,
      UUID userData128,
      long userData64,
      int userData32,
      long timestamp) {
    static TransferJson of(Transfer item) {
      return new TransferJson(
          item.id(),
          item.debit(),
          item.credit(),
          item.units().toString(),
          item.pendingId(),
          item.timeout().getSeconds(),
          item.ledger(),
          item.code(),
          Stream.of(Transfer.Flag.values()).filter(item::has).toList(),
          item.userData128(),
          item.userData64(),
          item.userData32(),
          item.timestamp());
    }

    Transfer restore() {
      return Transfer.of(id, debit, credit, parse(units), ledger)
          .withPendingId(pendingId)
          .withTimeout(Duration.ofSeconds(timeoutSeconds))
          .withCode(code)
          .withFlags(flags.toArray(Transfer.Flag[]::new))
          .withUserData128(userData128)
          .withUserData64(userData64)
          .withUserData32(userData32)
          .withTimestamp(timestamp);
    }
  }
}
