package farthing.driver;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import farthing.client.Account;
import farthing.client.AccountResult;
import farthing.client.AccountView;
import farthing.client.AlreadyMeteredException;
import farthing.client.Balances;
import farthing.client.Event;
import farthing.client.FarthingException;
import farthing.client.Ids;
import farthing.client.KeyConflictException;
import farthing.client.OptionalAdapters;
import farthing.client.Outcome;
import farthing.client.PaymentView;
import farthing.client.Receipt;
import farthing.client.Share;
import farthing.client.Total;
import farthing.client.TransactionResult;
import farthing.client.Transfer;
import farthing.client.TransferView;
import farthing.client.UnsettledException;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;

/** Converts SDK types to the shapes of the driver protocol. */
final class Output {
  /** Records have the protocol's field names, so most need no conversion. */
  static final Gson GSON =
      new GsonBuilder()
          .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
          .registerTypeAdapterFactory(new OptionalAdapters())
          .registerTypeAdapter(
              BigDecimal.class,
              (JsonSerializer<BigDecimal>)
                  (amount, type, context) -> new JsonPrimitive(amount.toPlainString()))
          .create();

  private Output() {}

  static Object error(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof AlreadyMeteredException error) {
      return Map.of(
          "error",
          "already_metered",
          "message",
          error.getMessage(),
          "payment",
          error.payment().map(Output::payment));
    }
    if (cause instanceof UnsettledException error) {
      var settlement = error.settlement();
      return Map.of(
          "error",
          "unsettled",
          "message",
          error.getMessage(),
          "cause",
          error(error.getCause()),
          "key",
          settlement.key(),
          "cost",
          settlement.cost(),
          "shares",
          settlement.shares().stream().map(Output::share).toList(),
          "quantities",
          settlement.quantities());
    }
    if (cause instanceof FarthingException error) {
      return Map.of(
          "error",
          name(error.kind()),
          "reason",
          error.reason(),
          "cause",
          error.declineCause(),
          "message",
          error.getMessage(),
          "key_conflict",
          error instanceof KeyConflictException);
    }
    if (cause instanceof IllegalArgumentException || cause instanceof ArithmeticException) {
      return Map.of("error", "invalid", "message", cause.toString());
    }
    throw new CompletionException(cause);
  }

  private static Object share(Share it) {
    return it.percent().isPresent()
        ? Map.of("account", it.account(), "percent", it.percent())
        : Map.of("account", it.account(), "amount", it.amount());
  }

  static Object payment(PaymentView it) {
    return WalletOutput.with(it, "used_at_s", seconds(it.usedAt()));
  }

  static long seconds(Optional<Instant> time) {
    return time.map(Instant::getEpochSecond).orElse(0L);
  }

  static Object outcome(Outcome it) {
    return Map.of("status", it.status(), "ok", it.ok(), "difference", it.difference());
  }

  static Object balances(Account it) {
    return Map.of(
        "debits_pending", it.debitsPending().toString(),
        "debits_posted", it.debitsPosted().toString(),
        "credits_pending", it.creditsPending().toString(),
        "credits_posted", it.creditsPosted().toString());
  }

  static Object minorUnits(Balances balances) {
    return Map.of(
        "debits_pending", balances.debitsPending().unscaledValue().toString(),
        "debits_posted", balances.debitsPosted().unscaledValue().toString(),
        "credits_pending", balances.creditsPending().unscaledValue().toString(),
        "credits_posted", balances.creditsPosted().unscaledValue().toString());
  }

  static Object transfer(Transfer it) {
    return Map.of("debit", it.debit(), "credit", it.credit(), "units", it.units().toString());
  }

  static Object accountResult(AccountResult it) {
    return Map.of("status", it.status(), "replayed", it.replayed(), "id", it.id().orElse(Ids.NONE));
  }

  static Object result(TransactionResult it) {
    Map<String, Object> shown =
        new HashMap<>(
            Map.of(
                "status",
                it.status(),
                "replayed",
                it.replayed(),
                "transfer_ids",
                it.transferIds()));
    it.failedLeg().ifPresent(leg -> shown.put("failed_leg", leg));
    it.refusal()
        .ifPresent(
            error ->
                shown.put(
                    "refusal", Map.of("reason", error.reason(), "message", error.getMessage())));
    shown.put("cause", it.cause());
    shown.put("is_edge_payment", it.isEdgePayment());
    shown.put("balances", it.balances());
    shown.put("movements", it.movements());
    shown.put("exceeded_limit", it.exceededLimit().map(WalletOutput::limit));
    return shown;
  }

  static Object accountView(AccountView it) {
    return Map.of(
        "id", it.id(),
        "name", it.name(),
        "credit", it.credit(),
        "state", it.state(),
        "balance", it.balance().toPlainString(),
        "available", it.available().toPlainString(),
        "metadata", it.metadata());
  }

  static Object transferView(TransferView it) {
    return Map.ofEntries(
        Map.entry("id", it.id()),
        Map.entry("kind", name(it.kind())),
        Map.entry("amount", it.amount().toPlainString()),
        Map.entry("key", it.key()),
        Map.entry("draw", it.draw()),
        Map.entry("spender", it.spender()),
        Map.entry("description", it.description()),
        Map.entry("metadata", it.metadata()),
        Map.entry("refunded", it.refunded().toPlainString()),
        Map.entry("hold_state", it.hold().map(hold -> name(hold.state())).orElse("")),
        Map.entry("transaction_id", it.transactionId()),
        Map.entry("label", it.label()),
        Map.entry("debit_account_label", it.debitAccountLabel()),
        Map.entry("credit_account_label", it.creditAccountLabel()),
        Map.entry("payout_id", it.payoutId()),
        Map.entry("share_of", it.shareOf()),
        Map.entry("spenders", it.spenders()),
        Map.entry("quantities", it.quantities()),
        Map.entry("used_at_s", seconds(it.usedAt())));
  }

  static Object total(Total it) {
    return Map.of(
        "account_count", it.accountCount(), "balance", it.balances().balance().toPlainString());
  }

  static Object event(Event it) {
    UUID id = it.transfer().map(TransferView::id).orElseGet(() -> it.account().orElseThrow().id());
    return Map.of("sequence", it.sequence(), "kind", name(it.kind()), "id", id);
  }

  static Object receipt(Receipt it) {
    return Map.of(
        "via", it.byLedger() ? "ledger" : it.paid() ? "edge" : "refused", "status", it.status());
  }

  private static String name(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
