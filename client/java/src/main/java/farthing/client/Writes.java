package farthing.client;

import com.google.protobuf.MessageLite;
import farthing.v1.BillingOuterClass.AccountResults;
import farthing.v1.BillingOuterClass.OpenAccountsRequest;
import farthing.v1.BillingOuterClass.TransactionResults;
import farthing.v1.BillingOuterClass.TransactionsRequest;
import farthing.v1.BillingOuterClass.UpdateAccountsRequest;
import farthing.v1.LedgersOuterClass.CreateLedgerResult;
import farthing.v1.LedgersOuterClass.CreateLedgerStatus;
import farthing.v1.LedgersOuterClass.CreateLedgersReply;
import farthing.v1.LedgersOuterClass.CreateLedgersRequest;
import farthing.v1.StreamsOuterClass.ChangeStreamsRequest;
import farthing.v1.StreamsOuterClass.StreamResults;
import farthing.v1.WalletsOuterClass.ChangeWalletsRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The write calls. All views of a client share one instance, and so its batches. */
final class Writes {
  final PackedWriter accounts;
  final PackedWriter transfers;
  private final Batcher<TransactionResult> transactions;
  private final Route route;

  Writes(Route route) {
    this.route = route;
    accounts = PackedWriter.accounts(route);
    transfers = PackedWriter.transfers(route);
    transactions = new Batcher<>(route, TransactionStream.Request::new);
  }

  CompletableFuture<List<Outcome>> createLedgers(List<Ledger> given, Options options) {
    List<Ledger> ledgers = Check.items(given, Check.MAX_ITEMS);
    var request =
        CreateLedgersRequest.newBuilder().addAllLedgers(Decode.each(ledgers, Ledger::wire)).build();
    Call.Spec<CreateLedgersReply, List<Outcome>> spec =
        new Call.Spec<>(
            options,
            () -> Decode.each(ledgers, Ledger::number),
            (reply, doubt) ->
                Decode.each(
                    Decode.exactly(ledgers.size(), reply.getResultsList()), Writes::outcome));
    return send("Ledgers/CreateLedgers", request, CreateLedgersReply::parseFrom, spec);
  }

  CompletableFuture<List<AccountResult>> openAccounts(List<NewAccount> items, Options options) {
    var request =
        OpenAccountsRequest.newBuilder()
            .addAllAccounts(Decode.each(items, item -> item.wire))
            .build();
    return writeAccounts(
        "OpenAccounts",
        request,
        Decode.each(items, item -> item.name().isEmpty() ? item.wire.getId() : item.name()),
        options);
  }

  CompletableFuture<List<AccountResult>> updateAccounts(
      List<AccountUpdate> given, Options options) {
    List<AccountUpdate> items = Check.items(given, Check.MAX_BILLING_ITEMS);
    var request =
        UpdateAccountsRequest.newBuilder()
            .addAllUpdates(Decode.each(items, item -> item.wire))
            .build();
    return writeAccounts(
        "UpdateAccounts", request, Decode.each(items, AccountUpdate::key), options);
  }

  CompletableFuture<List<TransactionResult>> createTransactions(
      List<Transaction> given, Options options) {
    var builder = TransactionsRequest.newBuilder();
    int items = 0;
    for (Transaction transaction : given) {
      items++;
      for (var leg : transaction.wire.getLegsList()) {
        items +=
            1 + leg.getFallbackAccountsCount() + leg.getSharesCount() + (leg.getSettle() ? 1 : 0);
      }
      Check.that(
          items <= Check.MAX_ITEMS, "a call has at most 8,189 transactions and legs together");
      builder.addTransactions(transaction.wire);
    }
    var request = builder.build();
    Check.range(
        "the size of the call in bytes", request.getSerializedSize(), Check.MAX_REQUEST_BYTES);
    List<String> keys = Decode.each(given, Transaction::key);
    return transactions.submit(
        new Batcher.Part(request.toByteArray(), keys.size(), items, false),
        billing(options, keys, TransactionResult::refusal));
  }

  /** Makes a keyed write whose response has one transaction result. */
  CompletableFuture<TransactionResult> one(
      String method, MessageLite request, String key, Options options) {
    return Futures.checked(() -> writeTransactions(method, request, List.of(key), options))
        .thenApply(results -> results.get(0));
  }

  CompletableFuture<List<TransactionResult>> changeWallets(
      List<WalletChange> given, Options options) {
    List<WalletChange> items = Check.items(given, Check.MAX_BILLING_ITEMS);
    var request =
        ChangeWalletsRequest.newBuilder().addAllChanges(Decode.each(items, item -> item.wire));
    return writeTransactions(
        "Wallets/ChangeWallets", request.build(), Decode.each(items, WalletChange::key), options);
  }

  CompletableFuture<List<StreamResult>> changeStreams(List<StreamChange> given, Options options) {
    List<StreamChange> items = Check.items(given, Check.MAX_BILLING_ITEMS);
    var request =
        ChangeStreamsRequest.newBuilder().addAllChanges(Decode.each(items, item -> item.wire));
    return send(
        "Streams/ChangeStreams",
        request.build(),
        response -> StreamResult.from(StreamResults.parseFrom(response)),
        billing(options, Decode.each(items, StreamChange::key), StreamResult::refusal));
  }

  private CompletableFuture<List<AccountResult>> writeAccounts(
      String method, MessageLite request, List<String> references, Options options) {
    return send(
        "Billing/" + method,
        request,
        response -> AccountResult.from(AccountResults.parseFrom(response)),
        billing(options, references, AccountResult::refusal));
  }

  private CompletableFuture<List<TransactionResult>> writeTransactions(
      String method, MessageLite request, List<String> keys, Options options) {
    return send(
        method,
        request,
        response -> TransactionResult.from(TransactionResults.parseFrom(response)),
        billing(options, keys, TransactionResult::refusal));
  }

  private <R, T> CompletableFuture<T> send(
      String method, MessageLite request, Connection.Reader<R> reader, Call.Spec<R, T> spec) {
    return new SingleCall<>(route, "farthing.v1." + method, request, reader, spec).start();
  }

  private static <R> Call.Spec<List<R>, List<R>> billing(
      Options options,
      List<String> references,
      Function<R, Optional<FarthingException>> refusalOf) {
    return new Call.Spec<>(
        options,
        () -> references,
        (results, doubt) -> {
          for (R result : Decode.exactly(references.size(), results)) {
            checkRefusal(refusalOf.apply(result), doubt, references);
          }
          return List.copyOf(results);
        });
  }

  /** A refusal comes before the key is checked, so a lost attempt may have been applied. */
  static void checkRefusal(
      Optional<FarthingException> refusal, boolean doubt, List<String> references) {
    if (doubt && refusal.isPresent() && !refusal.get().metArchive()) {
      throw new UnknownOutcomeException(refusal.get().getMessage(), references);
    }
  }

  private static Outcome outcome(CreateLedgerResult result) {
    int number = result.getStatusValue();
    String status =
        Decode.name(CreateLedgerStatus.forNumber(number), "CREATE_LEDGER_STATUS_", number);
    return new Outcome(
        number == 0 || status.equals("exists"),
        status,
        "",
        result.getTimestamp(),
        result.getLogIndex());
  }
}
