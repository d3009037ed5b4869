package farthing.client;

import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Some rows of a usage report, and the balances that all its pages share. */
public final class UsagePage extends Value {
  private final List<UsageRow> rows;
  private final ReportProgress progress;
  private final BigDecimal openingBalance;
  private final BigDecimal closingBalance;

  UsagePage(BooksOuterClass.UsagePage wire) {
    rows = Decode.each(wire.getRowsList(), UsageRow::new);
    progress = new ReportProgress(wire.getProgress());
    openingBalance = Decode.optionalDecimal(wire.getOpeningBalance()).orElse(null);
    closingBalance = Decode.optionalDecimal(wire.getClosingBalance()).orElse(null);
  }

  /** Returns the rows. A page may have none without being the last. */
  public List<UsageRow> rows() {
    return rows;
  }

  public ReportProgress progress() {
    return progress;
  }

  /** Returns the balance at the start of the range, if the report covers one account. */
  public Optional<BigDecimal> openingBalance() {
    return Optional.ofNullable(openingBalance);
  }

  /** Returns the balance at the end of the range, if the report covers one account. */
  public Optional<BigDecimal> closingBalance() {
    return Optional.ofNullable(closingBalance);
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(rows, progress, openingBalance, closingBalance);
  }
}
