package farthing.client;

import farthing.v1.BillingOuterClass.ListTransfersRequest;
import farthing.v1.QueriesOuterClass.TransferFilter;
import java.util.Map;
import java.util.UUID;

/** Selects transfers that meet every condition. Each {@code with} method returns a copy. */
public final class TransferQuery {
  /** An account's side of a transfer, in the order of the wire format. */
  public enum Side {
    EITHER,
    DEBIT,
    CREDIT
  }

  final ListTransfersRequest wire;

  private TransferQuery(ListTransfersRequest.Builder builder) {
    wire = builder.build();
  }

  public static TransferQuery all() {
    return new TransferQuery(ListTransfersRequest.newBuilder());
  }

  /** Selects one account by name or id. */
  public TransferQuery withAccount(String account) {
    return withAccount(account, Side.EITHER);
  }

  public TransferQuery withAccount(String account, Side side) {
    var filter =
        wire.getFilter().toBuilder()
            .setAccountId(Check.account(account))
            .setSideValue(side.ordinal());
    return new TransferQuery(wire.toBuilder().setFilter(filter));
  }

  public TransferQuery withMetadata(Map<String, String> metadata) {
    return new TransferQuery(wire.toBuilder().putAllMetadata(Check.metadata(metadata)));
  }

  /** Selects the refunds of one transfer. */
  public TransferQuery withRefundOf(UUID original) {
    return new TransferQuery(wire.toBuilder().setRefundOf(original.toString()));
  }

  /**
   * Selects the charges under a label. It needs the wallet as the account. A page may be empty and
   * not the last.
   */
  public TransferQuery withSpender(String spender) {
    return new TransferQuery(wire.toBuilder().setSpender(Check.text(spender)));
  }

  public TransferQuery withFilter(Filter filter) {
    return new TransferQuery(wire.toBuilder().mergeFilter(filter.wire));
  }

  TransferFilter filterOnly() {
    Check.that(
        wire.getMetadataCount() == 0 && wire.getRefundOf().isEmpty() && wire.getSpender().isEmpty(),
        "only listTransfers can select by metadata, refund or spender");
    return wire.getFilter();
  }
}
