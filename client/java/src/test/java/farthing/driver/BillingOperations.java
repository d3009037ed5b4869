package farthing.driver;

import com.google.gson.Gson;
import farthing.client.AccountStateChange;
import farthing.client.Client;
import farthing.client.CreditGrant;
import farthing.client.LimitWindow;
import farthing.client.PayoutDetails;
import farthing.client.StatementPage;
import farthing.client.StreamChange;
import farthing.client.StreamQuery;
import farthing.client.TransactionRefund;
import farthing.client.Transfer;
import farthing.client.WalletChange;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The operations on single transactions, wallets, streams, account states and reports. */
final class BillingOperations {
  private BillingOperations() {}

  static CompletableFuture<?> run(Client client, Input in) {
    return switch (in.text("op")) {
      case "identify" -> client.identify();
      case "lookup_ledgers" ->
          CompletableFuture.completedFuture(
              in.texts("numbers", number -> client.lookupLedger(Long.parseLong(number)).join()));
      case "balance_at" ->
          client
              .reports()
              .balanceOf(in.text("account"), 0)
              .thenApply(found -> found.map(Output::minorUnits));
      case "sum_transfers" ->
          client.reports().sumTransfers(in.transferQuery(), Duration.ZERO, false);
      case "transact" -> client.transact(in.object("item").transaction()).thenApply(Output::result);
      case "serialise" -> CompletableFuture.completedFuture(serialise(client, in));
      case "change_wallet" ->
          client
              .wallets()
              .changeAll(List.of(walletChange(in)))
              .thenApply(results -> Output.result(results.get(0)));
      case "get_wallet" ->
          client
              .wallets()
              .get(in.text("account"))
              .thenApply(found -> found.map(WalletOutput::wallet));
      case "change_stream" ->
          client
              .streams()
              .changeAll(List.of(streamChange(in)))
              .thenApply(results -> WalletOutput.streamResult(results.get(0)));
      case "get_stream" -> client.streams().get(in.id("id"));
      case "list_streams" -> Driver.rows(in, client.streams().list(streamQuery(in)), row -> row);
      case "change_account_state" ->
          client.changeAccountState(stateChange(in)).thenApply(Output::result);
      case "refund_transaction" -> client.refundTransaction(refund(in)).thenApply(Output::result);
      case "list_statement" -> CompletableFuture.completedFuture(statement(client, in));
      case "list_payouts" ->
          Driver.rows(
              in,
              client.reports().payoutDetails(PayoutOperations.query(in)),
              PayoutDetails::payout);
      default -> throw new IllegalArgumentException("unknown op " + in.text("op"));
    };
  }

  private static List<String> serialise(Client client, Input in) {
    Transfer transfer = in.object("transfer").transfer();
    return Stream.of(
            client.transact(in.object("transaction").transaction()).join(),
            client.createTransfers(List.of(transfer)).join().get(0),
            client.getTransfers(List.of(transfer.id())).join().get(0).orElseThrow(),
            client.getAccount(transfer.debit().toString()).join().orElseThrow())
        .map(new Gson()::toJson)
        .toList();
  }

  private static Object statement(Client client, Input in) {
    var pages =
        client
            .reports()
            .statement(in.transferQuery(), in.flag("posted_only"))
            .withPageSize(in.integer("size"))
            .stream()
            .toList();
    var rows = pages.stream().flatMap(page -> page.rows().stream());
    return Map.of(
        "rows",
        rows.map(row -> row.balances().balance()).toList(),
        "summary",
        pages.stream().findFirst().map(StatementPage::summary));
  }

  private static TransactionRefund refund(Input in) {
    var refund =
        in.has("original_key")
            ? TransactionRefund.byKey(in.text("key"), in.text("original_key"))
            : TransactionRefund.of(in.text("key"), in.id("original_id"));
    return in.flag("incurred") ? refund.withIncurred() : refund;
  }

  private static WalletChange walletChange(Input in) {
    String key = in.text("key");
    String account = in.text("account");
    if (in.has("grant")) {
      return WalletChange.grant(key, account, grant(in.object("grant")));
    }
    if (in.has("revoke")) {
      return WalletChange.revoke(key, account, in.id("revoke"));
    }
    if (in.has("limit")) {
      Input limit = in.object("limit");
      var window = LimitWindow.per(limit.text("period")).withSpender(limit.text("spender"));
      if (limit.has("anchor")) {
        window = window.withZonedAnchor(ZonedDateTime.parse(limit.text("anchor")));
      }
      if (limit.has("utc_offset_minutes")) {
        window = window.withUtcOffsetMinutes(limit.integer("utc_offset_minutes"));
      }
      return limitChange(key, account, limit, window);
    }
    Input alert = in.object("alert");
    return alert.has("rearm_at")
        ? WalletChange.alert(key, account, alert.amount("below"), alert.amount("rearm_at"))
        : WalletChange.alert(key, account, alert.amount("below"));
  }

  private static WalletChange limitChange(
      String key, String account, Input in, LimitWindow window) {
    List<Integer> thresholds = in.texts("thresholds", Integer::valueOf);
    WalletChange change;
    if (in.has("amount")) {
      change = WalletChange.setLimit(key, account, in.amount("amount"), window);
      change = in.has("spent") ? change.withSpent(in.amount("spent")) : change;
    } else if (in.has("spent")) {
      change = WalletChange.setSpent(key, account, in.amount("spent"), window);
    } else {
      return in.has("thresholds")
          ? WalletChange.setThresholds(key, account, thresholds, window)
          : WalletChange.removeLimit(key, account, window);
    }
    return in.has("thresholds") ? change.withThresholds(thresholds) : change;
  }

  private static CreditGrant grant(Input in) {
    var grant =
        CreditGrant.of(in.text("from_account"), in.amount("amount"))
            .withPayees(in.texts("payees", payee -> payee));
    if (in.has("expires_in_s")) {
      grant = grant.withExpiresIn(Duration.ofSeconds(in.number("expires_in_s")));
    }
    grant = in.has("starts_at") ? grant.withStartsAt(in.time("starts_at")) : grant;
    grant = in.has("priority") ? grant.withPriority(in.integer("priority")) : grant;
    grant = in.has("remainder_to") ? grant.withRemainderTo(in.text("remainder_to")) : grant;
    if (in.has("suspense_account")) {
      grant = grant.withSuspenseAccount(in.text("suspense_account"));
    }
    return in.has("payee") ? grant.withPayee(in.text("payee")) : grant;
  }

  private static StreamChange streamChange(Input in) {
    String key = in.text("key");
    UUID id = in.id("stream_id");
    return switch (in.text("action")) {
      case "open" ->
          StreamChange.open(
              key, in.text("payer"), in.text("payee"), in.amount("amount"), in.amount("rate"));
      case "top_up" -> StreamChange.topUp(key, id, in.amount("amount"));
      case "set_rate" -> StreamChange.setRate(key, id, in.amount("rate"));
      case "pause" -> StreamChange.pause(key, id);
      case "resume" -> StreamChange.resume(key, id);
      case "settle" -> StreamChange.settle(key, id);
      case "close" -> StreamChange.close(key, id);
      default -> throw new IllegalArgumentException("unknown action " + in.text("action"));
    };
  }

  private static StreamQuery streamQuery(Input in) {
    var query = StreamQuery.all().withState(in.text("state"));
    return in.has("account") ? query.withAccount(in.text("account")) : query;
  }

  private static AccountStateChange stateChange(Input in) {
    var change =
        switch (in.text("action")) {
          case "freeze" -> AccountStateChange.freeze(in.text("key"), in.text("account"));
          case "unfreeze" -> AccountStateChange.unfreeze(in.text("key"), in.text("account"));
          case "close" -> AccountStateChange.close(in.text("key"), in.text("account"));
          case "reopen" -> AccountStateChange.reopen(in.text("key"), in.text("account"));
          default -> throw new IllegalArgumentException("unknown action " + in.text("action"));
        };
    return in.has("sweep_to") ? change.withSweepTo(in.text("sweep_to")) : change;
  }
}
