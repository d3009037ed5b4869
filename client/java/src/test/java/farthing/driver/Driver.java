package farthing.driver;

import com.google.gson.JsonParser;
import farthing.client.Amounts;
import farthing.client.Client;
import farthing.client.DecodedEventQuery;
import farthing.client.Edge;
import farthing.client.EventQuery;
import farthing.client.Ids;
import farthing.client.Pager;
import farthing.client.Payment;
import farthing.client.Transfer;
import farthing.client.Units;
import farthing.client.UnsettledException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The driver of client/conformance/README.md. It has its own package, so it can use only the public
 * API.
 */
public final class Driver {
  private final Map<String, Edge> edges = new HashMap<>();
  private final Map<UUID, Payment> payments = new HashMap<>();
  private final MeterOperations metering = new MeterOperations();
  private Client connected;
  private Duration defaultDeadline;

  private Driver() {}

  public static void main(String[] arguments) {
    var driver = new Driver();
    var output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
        .lines()
        .map(line -> new Input(JsonParser.parseString(line).getAsJsonObject()))
        .forEach(request -> output.println(Output.GSON.toJson(driver.respond(request).join())));
  }

  private CompletableFuture<Object> respond(Input request) {
    return CompletableFuture.completedFuture(request)
        .thenCompose(it -> run(it).<Object>thenApply(result -> Map.of("ok", result)))
        .exceptionally(Output::error);
  }

  private CompletableFuture<?> run(Input in) {
    Client client =
        connected == null
            ? null
            : connected
                .withTimeout(in.has("deadline_ms") ? in.deadline() : defaultDeadline)
                .withTraceparent(in.text("traceparent"));
    return switch (in.text("op")) {
      case "parse_id" -> CompletableFuture.completedFuture(Ids.parse(in.text("text")));
      case "parse_amount" -> parseAmount(in.text("text"), in.integer("scale"));
      case "connect" -> connect(in);
      case "create_ledgers" ->
          each(client.createLedgers(in.objects("items", Input::ledger)), Output::outcome);
      case "create_accounts" ->
          each(client.createAccounts(in.objects("items", Input::account)), Output::outcome);
      case "create_transfers" ->
          each(client.createTransfers(in.objects("items", Input::transfer)), Output::outcome);
      case "lookup_accounts" -> {
        Client reader = in.flag("stale") ? client.withStaleReads() : client;
        yield found(reader.lookupAccounts(in.texts("ids", Ids::parse)), Output::balances);
      }
      case "lookup_transfers" ->
          found(client.lookupTransfers(in.texts("ids", Ids::parse)), Output::transfer);
      case "open_accounts" ->
          each(client.openAccounts(in.objects("items", Input::newAccount)), Output::accountResult);
      case "update_accounts" ->
          each(client.updateAccounts(in.objects("items", Input::update)), Output::accountResult);
      case "create_transactions" ->
          each(client.createTransactions(in.objects("items", Input::transaction)), Output::result);
      case "get_transactions" ->
          each(client.getTransactions(in.texts("references", it -> it)), Output::result);
      case "get_accounts" ->
          found(client.getAccounts(in.texts("references", it -> it)), Output::accountView);
      case "get_transfers" ->
          found(client.getTransfers(in.texts("references", Ids::parse)), Output::transferView);
      case "list_accounts" -> rows(in, client.listAccounts(in.accountQuery()), Output::accountView);
      case "list_transfers" ->
          rows(in, client.listTransfers(in.transferQuery()), Output::transferView);
      case "list_holds" -> rows(in, client.listHolds(in.text("account")), Output::transferView);
      case "totals" -> each(client.reports().totalDetails(in.totalsQuery()), Output::total);
      case "events" -> events(client, in);
      case "decoded_events" -> decodedEvents(client, in);
      case "pay" -> pay(in);
      case "concurrent" ->
          CompletableFuture.completedFuture(
              in.objects("calls", this::respond).stream().map(CompletableFuture::join).toList());
      case "load" -> new Load(client, in).run(in.integer("callers"));
      case "pay_keyed", "assess", "observe", "report" -> RiskOperations.run(edge(in), in);
      case "payouts_create", "payouts_get", "payouts_cancel", "payouts_list" ->
          PayoutOperations.run(in);
      case "list_periods", "list_liabilities", "list_usage", "list_journal", "export_journal" ->
          BookOperations.run(client.books(), in);
      case "find_transaction", "find_by_key", "get_payment", "list_declines", "find_payout" ->
          LookupOperations.run(client.lookups(), in);
      case "meter", "settle_call", "void_call", "flush" -> metering.run(client, in);
      default -> BillingOperations.run(client, in);
    };
  }

  private CompletableFuture<?> connect(Input in) {
    if (connected != null) {
      try {
        connected.close();
      } catch (UnsettledException logged) {
        // It belongs to the scenario that has ended.
      }
    }
    edges.clear();
    payments.clear();
    var builder = Client.builder(in.texts("endpoints", it -> it).toArray(String[]::new));
    if (in.has("identity")) {
      builder.identity(Path.of(in.text("identity")));
    }
    if (in.has("pem")) {
      Input pem = in.object("pem");
      builder.identity(pem.text("ca"), pem.text("certificate"), pem.text("key"));
    }
    if (in.has("api_key")) {
      builder.apiKey(in.text("api_key"));
    }
    if (in.has("cluster_id")) {
      builder.clusterId(in.id("cluster_id"));
    }
    if (in.has("queue_bytes")) {
      builder.queueBytes(in.number("queue_bytes"));
    }
    if (in.has("metering_edge")) {
      builder.meteringEdge(in.text("metering_edge"));
    }
    if (in.flag("on_unsettled")) {
      builder.onUnsettled(metering::keep);
    }
    defaultDeadline =
        Duration.ofMillis(
            in.has("default_deadline_ms") ? in.number("default_deadline_ms") : 10_000);
    connected = builder.build();
    return CompletableFuture.completedFuture(true);
  }

  private CompletableFuture<?> pay(Input in) {
    Transfer transfer = new Input(in.json().getAsJsonObject("item")).transfer();
    Payment payment =
        in.text("resumed").equals("true") ? Payment.resumed(transfer) : new Payment(transfer);
    return edge(in)
        .pay(payments.computeIfAbsent(transfer.id(), id -> payment))
        .thenApply(Output::receipt);
  }

  private Edge edge(Input in) {
    return edges
        .computeIfAbsent(in.text("edge"), connected::edge)
        .withToken(HexFormat.of().parseHex(in.text("token")))
        .withTimeout(in.deadline())
        .withTraceparent(in.text("traceparent"));
  }

  private static CompletableFuture<?> parseAmount(String text, int scale) {
    Units units = Units.fromDecimal(Amounts.parse(text), scale);
    return CompletableFuture.completedFuture(
        Map.of("units", units.toString(), "text", units.toDecimal(scale).toPlainString()));
  }

  private static CompletableFuture<?> decodedEvents(Client client, Input in) {
    var any =
        DecodedEventQuery.all()
            .withKinds(in.texts("kinds", text -> text))
            .withNamePrefixes(in.texts("name_prefixes", text -> text));
    var query = in.has("account") ? any.withAccount(in.text("account")) : any;
    return CompletableFuture.supplyAsync(
        () ->
            take(
                in,
                client.decodedEvents(query, in.number("after")),
                event -> JsonParser.parseString(event.json())));
  }

  private static CompletableFuture<?> events(Client client, Input in) {
    EventQuery query =
        in.has("account") ? EventQuery.all().withAccount(in.text("account")) : EventQuery.all();
    return CompletableFuture.supplyAsync(
        () -> take(in, client.events(query, in.number("after")), Output::event));
  }

  private static <T> List<Object> take(Input in, Stream<T> events, Function<T, Object> show) {
    List<Object> shown = new ArrayList<>();
    Iterator<T> iterator = events.iterator();
    while (shown.size() < in.number("count")) {
      shown.add(show.apply(iterator.next()));
    }
    events.close();
    if (in.flag("cancel")) {
      iterator.forEachRemaining(event -> shown.add(show.apply(event)));
    }
    return shown;
  }

  private static <T> CompletableFuture<?> each(
      CompletableFuture<List<T>> call, Function<T, Object> show) {
    return call.thenApply(items -> items.stream().map(show).toList());
  }

  private static <T> CompletableFuture<?> found(
      CompletableFuture<List<Optional<T>>> call, Function<T, Object> show) {
    return each(call, item -> item.map(show).orElse(null));
  }

  static <T> CompletableFuture<?> rows(Input in, Pager<T> pager, Function<T, Object> show) {
    return CompletableFuture.supplyAsync(
        () -> pager.withPageSize(in.integer("size")).stream().map(show).toList());
  }
}
