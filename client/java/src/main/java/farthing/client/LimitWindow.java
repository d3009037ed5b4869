package farthing.client;

import farthing.v1.WalletsOuterClass;
import java.time.Instant;

/**
 * Selects one of an account's spending limits, and says when it resets. Each {@code with} method
 * returns a copy.
 */
public final class LimitWindow {
  final WalletsOuterClass.SpendingLimitChange wire;

  private LimitWindow(WalletsOuterClass.SpendingLimitChange.Builder builder) {
    wire = builder.build();
  }

  /** Takes "hour", "day", "week", "month" or "lifetime". */
  public static LimitWindow per(String period) {
    return new LimitWindow(
        WalletsOuterClass.SpendingLimitChange.newBuilder().setPeriod(Check.text(period)));
  }

  /** Selects a spender's limit instead of the account's own. */
  public LimitWindow withSpender(String spender) {
    return new LimitWindow(wire.toBuilder().setSpender(Check.text(spender)));
  }

  /** Sets the start of any one window. By default, windows follow the calendar. */
  public LimitWindow withAnchor(Instant start) {
    return new LimitWindow(wire.toBuilder().setAnchor(Check.timestamp(start)));
  }

  /** Shifts the calendar, by -840 to 840 minutes. */
  public LimitWindow withUtcOffsetMinutes(int minutes) {
    return new LimitWindow(wire.toBuilder().setUtcOffsetMinutes(minutes));
  }
}
