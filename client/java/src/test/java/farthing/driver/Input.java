package farthing.driver;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import farthing.client.Account;
import farthing.client.AccountQuery;
import farthing.client.AccountUpdate;
import farthing.client.Amounts;
import farthing.client.Ids;
import farthing.client.Ledger;
import farthing.client.Leg;
import farthing.client.NewAccount;
import farthing.client.Share;
import farthing.client.TotalsQuery;
import farthing.client.Transaction;
import farthing.client.Transfer;
import farthing.client.TransferQuery;
import farthing.client.Units;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/** A JSON object of the driver protocol, and its conversions to SDK types. */
record Input(JsonObject json) {
  boolean has(String name) {
    return json.has(name) && !json.get(name).isJsonNull();
  }

  String text(String name) {
    return has(name) ? json.get(name).getAsString() : "";
  }

  long number(String name) {
    return has(name) ? json.get(name).getAsLong() : 0;
  }

  int integer(String name) {
    return Math.toIntExact(number(name));
  }

  UUID id(String name) {
    return has(name) ? Ids.parse(text(name)) : Ids.NONE;
  }

  boolean flag(String name) {
    return text(name).equals("true");
  }

  BigDecimal amount(String name) {
    return Amounts.parse(text(name));
  }

  Input object(String name) {
    return new Input(has(name) ? json.getAsJsonObject(name) : new JsonObject());
  }

  <T> List<T> texts(String name, Function<String, T> convert) {
    return array(name).map(JsonElement::getAsString).map(convert).toList();
  }

  <T> List<T> objects(String name, Function<Input, T> convert) {
    return array(name).map(it -> new Input(it.getAsJsonObject())).map(convert).toList();
  }

  private Stream<JsonElement> array(String name) {
    return has(name) ? json.getAsJsonArray(name).asList().stream() : Stream.empty();
  }

  private Stream<String> flags() {
    return texts("flags", flag -> flag.toUpperCase(Locale.ROOT)).stream();
  }

  Map<String, String> metadata() {
    Map<String, String> pairs = new HashMap<>();
    if (has("metadata")) {
      json.getAsJsonObject("metadata")
          .asMap()
          .forEach((key, value) -> pairs.put(key, value.getAsString()));
    }
    return pairs;
  }

  Map<String, Long> quantities() {
    Map<String, Long> counts = new HashMap<>();
    object("quantities")
        .json
        .asMap()
        .forEach((name, count) -> counts.put(name, count.getAsBigDecimal().longValueExact()));
    return counts;
  }

  Instant time(String name) {
    return OffsetDateTime.parse(text(name)).toInstant();
  }

  Duration deadline() {
    return Duration.ofMillis(has("deadline_ms") ? number("deadline_ms") : 10_000);
  }

  Ledger ledger() {
    return new Ledger(number("number"), text("currency"), integer("scale"));
  }

  Account account() {
    return Account.of(id("id"), number("ledger"))
        .withCode(integer("code"))
        .withUserData64(number("user_data_64"))
        .withFlags(flags().map(Account.Flag::valueOf).toArray(Account.Flag[]::new));
  }

  Transfer transfer() {
    Units units =
        !has("units") && flags().anyMatch("VOID_PENDING_TRANSFER"::equals)
            ? Units.ZERO
            : Units.ofMinor(new BigInteger(text("units")));
    return Transfer.of(id("id"), id("debit"), id("credit"), units, number("ledger"))
        .withCode(integer("code"))
        .withPendingId(id("pending"))
        .withTimeout(Duration.ofSeconds(number("timeout_s")))
        .withUserData128(id("user_data_128"))
        .withFlags(flags().map(Transfer.Flag::valueOf).toArray(Transfer.Flag[]::new));
  }

  NewAccount newAccount() {
    var account = NewAccount.of(text("name"), number("ledger")).withMetadata(metadata());
    return has("overdraft_limit")
        ? account.withOverdraftLimit(Amounts.parse(text("overdraft_limit")))
        : account;
  }

  AccountUpdate update() {
    var update = AccountUpdate.of(text("key"), text("account")).withMetadata(metadata());
    return has("overdraft_limit")
        ? update.withOverdraftLimit(Amounts.parse(text("overdraft_limit")))
        : update;
  }

  Transaction transaction() {
    var transaction =
        Transaction.of(text("key"), objects("legs", Input::leg))
            .withDescription(text("description"))
            .withMetadata(metadata())
            .withQuantities(quantities())
            .withSpenders(texts("spenders", label -> label));
    return has("used_at") ? transaction.withUsedAt(time("used_at")) : transaction;
  }

  private BigDecimal amount() {
    return Amounts.parse(text("amount"));
  }

  private Leg legById() {
    UUID original = id("original");
    return switch (text("kind")) {
      case "", "transfer" -> Leg.transfer(text("debit"), text("credit"), amount());
      case "hold" ->
          has("controlling_payee")
              ? Leg.payeeHold(text("debit"), text("controlling_payee"), amount())
              : Leg.hold(text("debit"), text("credit"), amount());
      case "capture" ->
          flag("settle")
              ? Leg.settle(original, amount())
              : has("amount") ? Leg.capture(original, amount()) : Leg.captureAll(original);
      case "refund" -> has("amount") ? Leg.refund(original, amount()) : Leg.refundRest(original);
      case "void" -> Leg.voidHold(original);
      default -> throw new IllegalArgumentException("unknown kind " + text("kind"));
    };
  }

  private Leg legByKey() {
    String key = text("original_key");
    return switch (text("kind")) {
      case "capture" ->
          flag("settle")
              ? Leg.settleByKey(key, amount())
              : has("amount") ? Leg.captureByKey(key, amount()) : Leg.captureAllByKey(key);
      case "refund" -> has("amount") ? Leg.refundByKey(key, amount()) : Leg.refundRestByKey(key);
      case "void" -> Leg.voidByKey(key);
      default -> throw new IllegalArgumentException("no original for kind " + text("kind"));
    };
  }

  Share share() {
    if (has("percent") == has("amount")) {
      throw new IllegalArgumentException("a share needs either percent or amount");
    }
    return has("percent")
        ? Share.percent(text("account"), amount("percent"))
        : Share.amount(text("account"), amount());
  }

  private Leg leg() {
    Leg leg = has("original_key") ? legByKey() : legById();
    leg = has("original_index") ? leg.withOriginalIndex(integer("original_index")) : leg;
    leg = has("suspense_account") ? leg.withSuspenseAccount(text("suspense_account")) : leg;
    leg = flag("incurred") ? leg.withIncurred() : leg;
    if (has("on_shortfall")) {
      leg =
          leg.withOnShortfall(
              Leg.OnShortfall.valueOf(text("on_shortfall").toUpperCase(Locale.ROOT)));
    }
    leg = flag("cash_only") ? leg.withCashOnly() : leg;
    leg = flag("include_balances") ? leg.withBalances() : leg;
    leg = flag("payee_bears") ? leg.withPayeeBears() : leg;
    return leg.withSpender(text("spender"))
        .withShares(objects("shares", Input::share))
        .withFallbackAccounts(texts("fallback_accounts", name -> name))
        .withTimeout(Duration.ofSeconds(number("timeout_s")));
  }

  TransferQuery transferQuery() {
    var query = TransferQuery.all().withMetadata(metadata()).withSpender(text("spender"));
    return has("account") ? query.withAccount(text("account")) : query;
  }

  AccountQuery accountQuery() {
    return AccountQuery.all().withNamePrefix(text("name_prefix")).withMetadata(metadata());
  }

  TotalsQuery totalsQuery() {
    return TotalsQuery.byLedger()
        .withLedger(number("ledger"))
        .withNamePrefix(text("name_prefix"))
        .withPageSize(integer("size"));
  }
}
