package farthing.client;

import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.util.List;

/**
 * A spending limit in its current window.
 *
 * @param spender empty for the account's own limit
 * @param period "hour", "day", "week", "month" or "lifetime"
 * @param resetsAt a timestamp, or 0 for never
 * @param thresholds the percentages of the amount at which it emits an event, in ascending order
 */
public record SpendingLimit(
    String spender,
    String period,
    BigDecimal amount,
    BigDecimal spent,
    BigDecimal remaining,
    long resetsAt,
    List<Integer> thresholds) {

  static SpendingLimit from(BillingOuterClass.SpendingLimit wire) {
    return new SpendingLimit(
        wire.getSpender(),
        wire.getPeriod(),
        Decode.decimal(wire.getAmount()),
        Decode.decimal(wire.getSpent()),
        Decode.decimal(wire.getRemaining()),
        wire.getResetsAt(),
        List.copyOf(wire.getThresholdsList()));
  }
}
