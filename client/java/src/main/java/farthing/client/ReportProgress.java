package farthing.client;

import farthing.v1.BooksOuterClass;
import java.util.Arrays;
import java.util.List;

/** The progress of a report after one of its pages. */
public final class ReportProgress extends Value {
  private final double fraction;
  private final long rowsRead;

  ReportProgress(BooksOuterClass.ReportProgress wire) {
    fraction = wire.getFraction();
    rowsRead = wire.getRowsRead();
  }

  /** Returns an estimate from 0 to 1. It is 1 on the last page. */
  public double fraction() {
    return fraction;
  }

  /** Returns the number of balances and transfers that the report has used so far. */
  public long rowsRead() {
    return rowsRead;
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(fraction, rowsRead);
  }
}
