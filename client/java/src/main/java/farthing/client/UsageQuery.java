package farthing.client;

import farthing.v1.BooksOuterClass.ListUsageRequest;
import java.util.List;

/** Selects and groups the transfers of a usage report. Each {@code with} method returns a copy. */
public final class UsageQuery {
  final ListUsageRequest wire;

  private UsageQuery(ListUsageRequest.Builder builder) {
    wire = builder.build();
  }

  /** With one account and {@link #withBookingTime}, the report is a summarised statement. */
  public static UsageQuery of(ReportAccounts accounts, ReportRange range) {
    return new UsageQuery(
        ListUsageRequest.newBuilder().setAccounts(accounts.wire).setRange(range.wire));
  }

  /** Also groups by transaction. */
  public UsageQuery withTransactions() {
    return new UsageQuery(wire.toBuilder().setByTransaction(true));
  }

  /** Also groups by spender. */
  public UsageQuery withSpenders() {
    return new UsageQuery(wire.toBuilder().setBySpender(true));
  }

  /** Also groups by the first of a transfer's spenders that has a prefix, such as "key:". */
  public UsageQuery withSpenderPrefix(String prefix) {
    return new UsageQuery(wire.toBuilder().setSpenderPrefix(Check.text(prefix)));
  }

  /** Ignores times of use, as a statement must. */
  public UsageQuery withBookingTime() {
    return new UsageQuery(wire.toBuilder().setByBookingTime(true));
  }

  /** Leaves out the quantities that a row's group was paid for. */
  public UsageQuery withOnlyPaidQuantities() {
    return new UsageQuery(wire.toBuilder().setOnlyPaidQuantities(true));
  }

  /** Also groups by up to 4 keys of transaction metadata. */
  public UsageQuery withMetadataKeys(List<String> keys) {
    return new UsageQuery(
        wire.toBuilder().clearMetadataKeys().addAllMetadataKeys(Decode.each(keys, Check::text)));
  }
}
