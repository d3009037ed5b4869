package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import farthing.client.FarthingException.Kind;
import farthing.v1.Accounts.AccountFlag;
import farthing.v1.TransfersOuterClass.TransferFlag;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class ValuesTest {
  private static void assertInvalid(Executable action) {
    assertEquals(Kind.INVALID, assertThrows(FarthingException.class, action).kind());
  }

  @Test
  void aDatedKeyHasItsSecond() {
    assertEquals("dated~0000000000~order-7", DatedKeys.of("order-7", Instant.EPOCH));
    Instant time = Instant.ofEpochMilli(1_799_233_933_999L);
    assertEquals("dated~1799233933~order-7", DatedKeys.of("order-7", time));
    assertInvalid(() -> DatedKeys.of("order-7", Instant.ofEpochMilli(-1)));
    assertInvalid(() -> DatedKeys.of("order-7", Instant.ofEpochSecond(1L << 32)));
    assertTrue(DatedKeys.next().matches("dated~[1-4]\\d{9}~.{36}"));
    assertNotEquals(DatedKeys.next(), DatedKeys.next());
  }

  @Test
  void amountsAreExact() {
    assertEquals("1000", Amounts.format(new BigDecimal("1E+3")));
    assertEquals(Units.ofMinor(1250), Units.fromDecimal(new BigDecimal("12.5000"), 2));
    assertEquals(Units.ALL, Units.fromDecimal(Units.ALL.toDecimal(38), 38));
    assertTrue(Units.ALL.compareTo(Units.ofMinor(1)) > 0);
    assertInvalid(() -> Units.fromDecimal(new BigDecimal("12.505"), 2));
    assertInvalid(() -> Leg.transfer("a", "b", new BigDecimal(0.1)));
    for (String amount : List.of("-1", "1E+999999999", "1E-999999999")) {
      assertInvalid(() -> Leg.transfer("a", "b", new BigDecimal(amount)));
    }
  }

  @Test
  void aMissingAmountDoesNotMeanEverything() {
    assertThrows(NullPointerException.class, () -> Leg.refund(Ids.next(), null));
    assertEquals("0", Leg.refund(Ids.next(), BigDecimal.ZERO).wire.getAmount());
  }

  @Test
  void aRiskDeclineHasNoAmountToBook() {
    var wire = Leg.transfer("a", "b", BigDecimal.TEN).withRiskDecline("risk_denied").wire;
    assertFalse(wire.hasAmount());
    assertEquals("10", wire.getRiskDecline().getAmount());
  }

  @Test
  void inputIsNotAltered() {
    assertInvalid(() -> Transaction.of("order-\ud83d"));
    assertEquals("order-\ud83d\ude42", Transaction.of("order-\ud83d\ude42").key());
    assertInvalid(() -> Leg.hold("a", "b", BigDecimal.ONE).withTimeout(Duration.ofMillis(500)));
    assertInvalid(() -> Account.of(Ids.next(), -1));
    assertInvalid(() -> TransferQuery.all().withAccount(""));
    assertInvalid(() -> TransferQuery.all().withRefundOf(Ids.next()).filterOnly());
  }

  @Test
  void aPostInheritsFromItsPendingTransfer() {
    UUID pending = Ids.next();
    Transfer post =
        Transfer.postPending(Ids.next(), pending, Units.ALL).withFlags(Transfer.Flag.LINKED);
    assertEquals(
        List.of(pending, Ids.NONE, 0L, 0),
        List.of(post.pendingId(), post.debit(), post.ledger(), post.code()));
    assertTrue(post.has(Transfer.Flag.POST_PENDING_TRANSFER) && post.has(Transfer.Flag.LINKED));
    assertEquals(7, post.id().version());
  }

  @Test
  void flagsAreInTheOrderOfTheWireFormat() {
    for (var flag : Transfer.Flag.values()) {
      assertEquals(flag.ordinal() + 1, TransferFlag.valueOf("TRANSFER_FLAG_" + flag).getNumber());
    }
    for (var flag : Account.Flag.values()) {
      assertEquals(flag.ordinal() + 1, AccountFlag.valueOf("ACCOUNT_FLAG_" + flag).getNumber());
    }
  }

  @Test
  void endpointsNeedAHostAndPort() {
    assertEquals(new Address("[::1]", 7), Address.parse(" https://[::1]:7/"));
    for (String endpoint : List.of("", "node", "node:65536", "a:1,b:2")) {
      assertInvalid(() -> Address.parse(endpoint));
    }
  }

  @Test
  void onlyLiteralLoopbackHostsMayGetAKeyInClearText() {
    assertTrue(Stream.of("localhost", "127.8.0.255", "[::1]").allMatch(Address::isLoopback));
    assertTrue(
        Stream.of("127.0.0.1.invalid", "localhost.invalid", "127.0.0.256")
            .noneMatch(Address::isLoopback));
  }
}
