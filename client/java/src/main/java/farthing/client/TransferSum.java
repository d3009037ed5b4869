package farthing.client;

import farthing.v1.QueriesOuterClass.SumRow;
import java.math.BigDecimal;

/**
 * An account's posted transfers in one period.
 *
 * @param periodStart a timestamp, or 0 for a single period
 * @param code 0 if codes are summed together
 */
public record TransferSum(
    long periodStart,
    int code,
    long debitCount,
    BigDecimal debitsPosted,
    long creditCount,
    BigDecimal creditsPosted) {
  TransferSum plus(TransferSum other) {
    return new TransferSum(
        periodStart,
        code,
        debitCount + other.debitCount,
        debitsPosted.add(other.debitsPosted),
        creditCount + other.creditCount,
        creditsPosted.add(other.creditsPosted));
  }

  static TransferSum from(SumRow wire, int scale) {
    return new TransferSum(
        wire.getPeriodStart(),
        wire.getCode(),
        wire.getDebitCount(),
        Decode.amount(wire.getDebitsPosted(), scale),
        wire.getCreditCount(),
        Decode.amount(wire.getCreditsPosted(), scale));
  }
}
