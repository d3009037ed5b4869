package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import farthing.v1.WalletsOuterClass.SpendingLimitChange;
import java.math.BigDecimal;
import java.time.ZonedDateTime;
import java.util.List;
import org.junit.jupiter.api.Test;

class WalletChangeTest {
  private static final LimitWindow MONTH = LimitWindow.per("month");
  private static final ZonedDateTime TOKYO = march("+09:00[Asia/Tokyo]");

  private static ZonedDateTime march(String zone) {
    return ZonedDateTime.parse("2026-03-01T00:00:00" + zone);
  }

  private static SpendingLimitChange sent(LimitWindow window) {
    return WalletChange.setLimit("key", "wallet", BigDecimal.ONE, window).wire.getLimit();
  }

  @Test
  void onlyAChangeThatSetsALimitHasACounter() {
    for (var change :
        List.of(
            WalletChange.removeLimit("key", "wallet", MONTH),
            WalletChange.alert("key", "wallet", BigDecimal.ONE))) {
      assertThrows(FarthingException.class, () -> change.withSpent(BigDecimal.ZERO));
    }
  }

  @Test
  void aZonedAnchorSuppliesTheDefaultOffset() {
    var tokyo = MONTH.withZonedAnchor(TOKYO).withSpender("agent");
    assertEquals(TOKYO.toEpochSecond() * 1_000_000_000, sent(tokyo).getAnchor());
    assertEquals(540, sent(tokyo).getUtcOffsetMinutes());
    assertEquals(-210, sent(tokyo.withZonedAnchor(march("-03:30"))).getUtcOffsetMinutes());
    assertFalse(sent(tokyo.withZonedAnchor(march("Z"))).hasUtcOffsetMinutes());
    assertEquals(0, sent(tokyo.withUtcOffsetMinutes(0)).getUtcOffsetMinutes());
    assertEquals(
        0, sent(MONTH.withUtcOffsetMinutes(0).withZonedAnchor(TOKYO)).getUtcOffsetMinutes());
    assertThrows(FarthingException.class, () -> sent(MONTH.withZonedAnchor(march("+00:01:30"))));
  }
}
