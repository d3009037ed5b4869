package farthing.client;

import farthing.v1.BillingOuterClass.TotalsRow;
import java.util.Arrays;
import java.util.List;

/** A total with the label of its group. */
public final class TotalDetails extends Value {
  private final Total total;
  private final String label;

  TotalDetails(TotalsRow wire) {
    total = Total.from(wire);
    label = wire.getLabel();
  }

  private TotalDetails(Total total, String label) {
    this.total = total;
    this.label = label;
  }

  TotalDetails plus(TotalDetails other) {
    return new TotalDetails(total.plus(other.total), label);
  }

  public Total total() {
    return total;
  }

  /**
   * Returns the group in words for a service account or its code, or else "". The wording is not
   * stable.
   */
  public String label() {
    return label;
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(total, label);
  }
}
