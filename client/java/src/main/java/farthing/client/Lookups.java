package farthing.client;

import farthing.v1.BooksOuterClass;
import farthing.v1.BooksOuterClass.DeclinePage;
import farthing.v1.BooksOuterClass.FindPayoutRequest;
import farthing.v1.BooksOuterClass.FindTransactionsRequest;
import farthing.v1.BooksOuterClass.FoundPayments;
import farthing.v1.BooksOuterClass.FoundPayout;
import farthing.v1.BooksOuterClass.ListDeclinesRequest;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Lookups for support staff, from {@link Client#lookups}. They show only what the caller may read.
 */
public final class Lookups {
  private final Reads reads;

  Lookups(Reads reads) {
    this.reads = reads;
  }

  /** Returns a payment by the id of its charge, hold, settlement or refund. */
  public CompletableFuture<Optional<PaymentView>> getPayment(UUID id) {
    return payment(() -> FindTransactionsRequest.newBuilder().setId(id.toString()));
  }

  /**
   * Returns a payment by any of its keys, searching like {@link #findByKey(String)}. A key with
   * several payments fails with INVALID, and the message lists their ids.
   */
  public CompletableFuture<Optional<PaymentView>> getPaymentByKey(String key) {
    return getPaymentByKey(key, "");
  }

  /** Searches the keys of one client, like {@link #findByKey(String, String)}. */
  public CompletableFuture<Optional<PaymentView>> getPaymentByKey(String key, String client) {
    return payment(
        () ->
            FindTransactionsRequest.newBuilder()
                .setKey(Check.text(key))
                .setClient(Check.text(client)));
  }

  /**
   * Finds any client's transaction by its id or that of a leg. Another client's decline needs
   * {@code support}.
   */
  public CompletableFuture<Optional<TransactionView>> findTransaction(UUID id) {
    return reads.call(
        "Books/FindTransactions",
        () ->
            FindTransactionsRequest.newBuilder()
                .setId(id.toString())
                .setConsistency(reads.consistency()),
        BooksOuterClass.FoundTransactions.parser(),
        reply -> reply.getTransactionsList().stream().findFirst().map(TransactionView::from));
  }

  /**
   * Finds a transaction, edge payment or payout by key. It searches the caller's keys, and with
   * {@code support} those of every client.
   */
  public CompletableFuture<FoundTransactions> findByKey(String key) {
    return findByKey(key, "");
  }

  /**
   * Searches the keys of one client. Another client's keys need {@code support}.
   *
   * @param client such as "shop" or "client/shop"; if empty, as in {@link #findByKey(String)}
   */
  public CompletableFuture<FoundTransactions> findByKey(String key, String client) {
    return reads.call(
        "Books/FindTransactions",
        () ->
            FindTransactionsRequest.newBuilder()
                .setKey(Check.text(key))
                .setClient(Check.text(client))
                .setConsistency(reads.consistency()),
        BooksOuterClass.FoundTransactions.parser(),
        FoundTransactions::from);
  }

  /**
   * Lists an account's declined transactions, newest first. It needs {@code support}.
   *
   * @param account a name or id; an unknown account fails with INVALID
   * @param range has no period
   */
  public Pager<DeclineView> declines(String account, ReportRange range) {
    return reads.pager(
        "Books/ListDeclines",
        page ->
            ListDeclinesRequest.newBuilder()
                .setAccount(Check.account(account))
                .setRange(range.wire)
                .setPage(page)
                .setConsistency(reads.consistency()),
        DeclinePage.parser(),
        reply -> Reads.page(reply.getDeclinesList(), DeclineView::from, reply.getNextPageToken()));
  }

  /**
   * Finds any client's payout. It needs {@code support}, {@code request_payouts} or {@code settle}.
   */
  public CompletableFuture<Optional<PayoutDetails>> findPayout(UUID id) {
    return reads.call(
        "Books/FindPayout",
        () ->
            FindPayoutRequest.newBuilder().setId(id.toString()).setConsistency(reads.consistency()),
        FoundPayout.parser(),
        reply ->
            reply.hasPayout()
                ? Optional.of(PayoutDetails.from(reply.getPayout()))
                : Optional.empty());
  }

  private CompletableFuture<Optional<PaymentView>> payment(
      Supplier<FindTransactionsRequest.Builder> request) {
    return reads
        .call(
            "Books/FindPayments",
            () -> request.get().setConsistency(reads.consistency()),
            FoundPayments.parser(),
            reply -> Decode.each(reply.getPaymentsList(), PaymentView::from))
        .thenApply(Lookups::atMostOne);
  }

  private static Optional<PaymentView> atMostOne(List<PaymentView> found) {
    if (found.size() > 1) {
      throw Check.invalid(
          "the key has several payments; get one by its id: "
              + Decode.each(found, PaymentView::id));
    }
    return found.stream().findFirst();
  }
}
