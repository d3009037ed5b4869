package farthing.client;

import farthing.v1.WalletsOuterClass;
import farthing.v1.WalletsOuterClass.GetWalletReply;
import farthing.v1.WalletsOuterClass.GetWalletRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Credit grants, spending limits and low-balance alerts, from {@link Client#wallets}. */
public final class Wallets {
  private final Reads reads;
  private final Writes writes;

  Wallets(Reads reads, Writes writes) {
    this.reads = reads;
    this.writes = writes;
  }

  /** Applies one change at most once. The future fails unless the result is ok. */
  public CompletableFuture<TransactionResult> change(WalletChange change) {
    return changeAll(List.of(change)).thenApply(results -> results.get(0).orThrow());
  }

  /** Applies up to 1,000 independent changes in order. Check each result. */
  public CompletableFuture<List<TransactionResult>> changeAll(List<WalletChange> changes) {
    return Futures.checked(() -> writes.changeWallets(changes, reads.options()));
  }

  /** Looks up a wallet by name or id, with the limits of all its spenders. */
  public CompletableFuture<Optional<WalletView>> get(String account) {
    Pager<WalletsOuterClass.WalletView> pages =
        reads.pager(
            "Wallets/GetWallet",
            page ->
                GetWalletRequest.newBuilder()
                    .setAccount(Check.account(account))
                    .setFromSpender(page.getToken())
                    .setConsistency(reads.consistency()),
            GetWalletReply.parser(),
            reply ->
                new Pager.Page<>(
                    reply.hasWallet() ? List.of(reply.getWallet()) : List.of(),
                    reply.getWallet().getNextSpender()));
    var wallet = WalletsOuterClass.WalletView.newBuilder();
    return pages
        .forEachAsync(
            page -> {
              if (wallet.getAccountId().isEmpty()) {
                wallet.mergeFrom(page);
              } else {
                wallet.addAllLimits(page.getLimitsList());
              }
            })
        .thenApply(
            done ->
                wallet.getAccountId().isEmpty()
                    ? Optional.empty()
                    : Optional.of(WalletView.from(wallet.build())));
  }
}
