package farthing.client;

import farthing.v1.WalletsOuterClass;
import java.time.ZonedDateTime;

/**
 * Selects one of an account's spending limits, and says when it resets. Each {@code with} method
 * returns a copy.
 */
public final class LimitWindow {
  private final WalletsOuterClass.SpendingLimitChange wire;
  private final int anchorOffsetSeconds;

  private LimitWindow(
      WalletsOuterClass.SpendingLimitChange.Builder builder, int anchorOffsetSeconds) {
    wire = builder.build();
    this.anchorOffsetSeconds = anchorOffsetSeconds;
  }

  /** Takes "hour", "day", "week", "month" or "lifetime". */
  public static LimitWindow per(String period) {
    return new LimitWindow(
        WalletsOuterClass.SpendingLimitChange.newBuilder().setPeriod(Check.text(period)), 0);
  }

  /**
   * Selects the limit of a label, or of a client such as "client/agent", instead of the account's
   * own.
   */
  public LimitWindow withSpender(String spender) {
    return new LimitWindow(wire.toBuilder().setSpender(Check.text(spender)), anchorOffsetSeconds);
  }

  /**
   * Sets the start of any one window. By default, windows follow the calendar. The UTC offset at
   * that instant is the default of {@link #withUtcOffsetMinutes}. The offset stays fixed when
   * daylight saving time starts or ends.
   */
  public LimitWindow withZonedAnchor(ZonedDateTime start) {
    return new LimitWindow(
        wire.toBuilder().setAnchor(Check.timestamp(start.toInstant())),
        start.getOffset().getTotalSeconds());
  }

  /** Shifts the calendar, by -840 to 840 minutes. */
  public LimitWindow withUtcOffsetMinutes(int minutes) {
    return new LimitWindow(wire.toBuilder().setUtcOffsetMinutes(minutes), anchorOffsetSeconds);
  }

  WalletsOuterClass.SpendingLimitChange.Builder toWire() {
    if (wire.hasUtcOffsetMinutes() || anchorOffsetSeconds == 0) {
      return wire.toBuilder();
    }
    Check.that(
        anchorOffsetSeconds % 60 == 0, "the anchor's UTC offset must be a whole number of minutes");
    return wire.toBuilder().setUtcOffsetMinutes(anchorOffsetSeconds / 60);
  }
}
