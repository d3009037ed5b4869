package farthing.client;

import com.google.protobuf.ByteString;
import farthing.v1.BillingOuterClass.IdentifyReply;
import farthing.v1.BillingOuterClass.IdentifyRequest;
import farthing.v1.Common.Consistency;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A thread-safe client of a Farthing cluster. Share one, so that it can batch concurrent writes.
 *
 * <p>Most applications need only {@link #openAccounts}, {@link #meter}, {@link #transact} and
 * {@link Wallets#get}. They take account names, idempotency keys and decimal amounts. {@link
 * #createTransfers} is the fast path for plain transfers, with ids and minor units.
 *
 * <p>A call retries until its timeout. Its future then fails with a {@link FarthingException},
 * which means that nothing was applied unless it is an {@link UnknownOutcomeException}. Cancelling
 * a future does not stop its call. Concurrent calls may be applied in any order.
 *
 * <p>A call that takes a list returns one result for each item, in order. Check each of them,
 * because a declined item does not fail the call. Timestamps are in nanoseconds since the Unix
 * epoch.
 */
public final class Client implements AutoCloseable {
  private final Reads reads;
  private final Writes writes;
  private final Metering metering;

  private Client(Reads reads, Writes writes, Metering metering) {
    this.reads = reads;
    this.writes = writes;
    this.metering = metering;
  }

  /** Takes the host:port of at least one node or load balancer. */
  public static Builder builder(String... endpoints) {
    return new Builder(endpoints);
  }

  /** Returns a view of this client with another timeout, which includes queueing and retries. */
  public Client withTimeout(Duration timeout) {
    return new Client(
        new Reads(
            reads.route(), reads.options().withTimeout(Loop.nanos(timeout)), reads.consistency()),
        writes,
        metering);
  }

  /** Returns a view whose calls carry a W3C trace context. A null or malformed value is dropped. */
  public Client withTraceparent(String traceparent) {
    return new Client(
        new Reads(reads.route(), reads.options().withTraceparent(traceparent), reads.consistency()),
        writes,
        metering);
  }

  /**
   * Returns a view whose reads need no quorum and may be out of date. By default, reads are
   * linearizable.
   */
  public Client withStaleReads() {
    return with(Consistency.newBuilder().setStale(true));
  }

  /** Returns a view whose reads see at least the write with this log index. */
  public Client withMinLogIndex(long logIndex) {
    return with(Consistency.newBuilder().setMinLogIndex(logIndex));
  }

  Client with(Consistency.Builder consistency) {
    return new Client(
        new Reads(reads.route(), reads.options(), consistency.build()), writes, metering);
  }

  Options options() {
    return reads.options();
  }

  /** Returns the caller's principal, such as "client/shop". */
  public CompletableFuture<String> identify() {
    return reads.call(
        "Billing/Identify",
        IdentifyRequest::newBuilder,
        IdentifyReply.parser(),
        IdentifyReply::getPrincipal);
  }

  /**
   * Returns the calls for wallets, with their credit grants, spending limits and low-balance
   * alerts.
   */
  public Wallets wallets() {
    return new Wallets(reads, writes);
  }

  /** Returns the calls for payments at a rate per second. */
  public PaymentStreams streams() {
    return new PaymentStreams(reads, writes);
  }

  /** Returns the calls for statements, past balances, sums and payout lists. */
  public Reports reports() {
    return new Reports(reads);
  }

  /** Returns the reports for the month end: periods, liabilities, usage and the journal. */
  public Books books() {
    return new Books(reads, progress -> {});
  }

  /** Returns the lookups for support staff: payments, transactions, keys, declines and payouts. */
  public Lookups lookups() {
    return new Lookups(reads);
  }

  public CompletableFuture<List<Outcome>> createLedgers(List<Ledger> ledgers) {
    return Futures.checked(() -> writes.createLedgers(ledgers, reads.options()));
  }

  public CompletableFuture<Optional<Ledger>> lookupLedger(long number) {
    return reads.lookupLedger(number);
  }

  /**
   * Returns the only ledger whose currency is exactly this text, such as "USD". Use its number in
   * filters and reports. If no ledger or several have the currency, the future fails with INVALID
   * and lists the candidates. Every call reads the list of ledgers.
   */
  public CompletableFuture<Ledger> ledgerOf(String currency) {
    return Futures.checked(
        () -> {
          Check.currency(currency);
          return Currencies.read(reads).thenApply(found -> found.ledgerOf(currency));
        });
  }

  /** Lists ledgers by number. */
  public Pager<Ledger> listLedgers() {
    return reads.listLedgers();
  }

  /**
   * Opens up to 1,000 named accounts, such as those of {@link NewAccount#inCurrency}. A repeat is
   * ok.
   */
  public CompletableFuture<List<AccountResult>> openAccounts(List<NewAccount> accounts) {
    return Futures.checked(() -> open(Check.items(accounts, Check.MAX_BILLING_ITEMS)));
  }

  private CompletableFuture<List<AccountResult>> open(List<NewAccount> accounts) {
    if (accounts.stream().allMatch(account -> account.currency.isEmpty())) {
      return writes.openAccounts(accounts, reads.options());
    }
    long start = System.nanoTime();
    // A stale read could miss a second ledger with the currency, and an account never changes its
    // ledger.
    return Currencies.read(new Reads(reads.route(), reads.options(), Reads.LINEARIZABLE))
        .thenCompose(
            found ->
                writes.openAccounts(
                    Decode.each(accounts, found::resolve), reads.options().since(start)));
  }

  /** Applies up to 1,000 independent updates. */
  public CompletableFuture<List<AccountResult>> updateAccounts(List<AccountUpdate> updates) {
    return Futures.checked(() -> writes.updateAccounts(updates, reads.options()));
  }

  /**
   * Applies one transaction at most once. The future fails unless the result is ok, also after a
   * decline.
   */
  public CompletableFuture<TransactionResult> transact(Transaction transaction) {
    return createTransactions(List.of(transaction)).thenApply(results -> results.get(0).orThrow());
  }

  /**
   * Applies independent transactions in order. Together with their legs, they may number 8,189 and
   * take 2 MiB.
   */
  public CompletableFuture<List<TransactionResult>> createTransactions(
      List<Transaction> transactions) {
    return Futures.checked(() -> writes.createTransactions(transactions, reads.options()));
  }

  /**
   * Holds an estimate, runs the work on this thread, and settles the cost that the work passed to
   * {@link Meter.Call#charge}.
   *
   * <p>A recorded cost is settled even if the work throws or is interrupted. Without one, the hold
   * is then voided. An interrupt stops neither.
   *
   * @throws E if the work throws it. A failed settlement then goes to {@link Builder#onUnsettled}
   * @throws FarthingException if the hold is declined or fails, so that the work does not run. Work
   *     that succeeds without a cost is INVALID, and leaves the hold open
   * @throws AlreadyMeteredException if another attempt has used the key, so that the work does not
   *     run
   * @throws UnsettledException if the settlement fails
   */
  public <T, E extends Exception> Meter.Result<T> meter(Meter meter, Meter.Work<T, E> work)
      throws E {
    return metering.run(this, meter, work);
  }

  /**
   * Like {@link #meter}, for work that ends when its stage completes. Cancel that stage to cancel
   * the work. Cancelling the returned future only keeps the work from starting.
   */
  public <T> CompletableFuture<Meter.Result<T>> meterAsync(
      Meter meter, Function<Meter.Call, ? extends CompletionStage<T>> work) {
    return metering.runAsync(this, meter, work);
  }

  /**
   * Bills a metered call, for example after a crash. It is safe to repeat with the same settlement.
   * The future fails only with an {@link UnsettledException}.
   */
  public CompletableFuture<TransactionResult> settleCall(Settlement settlement) {
    return metering.settle(this, settlement);
  }

  /** Releases the hold of a metered call, unless it has expired already. It is safe to repeat. */
  public CompletableFuture<Void> voidCall(String key) {
    return metering.voidCall(this, key);
  }

  /**
   * Waits for the background settlements that have started. Without {@link Builder#onUnsettled},
   * the future fails with the first {@link UnsettledException} since the last flush, which has up
   * to 1,023 others as suppressed exceptions. All of them are logged.
   */
  public CompletableFuture<Void> flush() {
    return metering.flush();
  }

  /** Freezes, unfreezes, closes or reopens an account. A decline is a result. */
  public CompletableFuture<TransactionResult> changeAccountState(AccountStateChange change) {
    return writes.one("Lifecycle/ChangeAccountState", change.wire, change.key(), reads.options());
  }

  /** Refunds what remains of every leg of a transaction atomically. A decline is a result. */
  public CompletableFuture<TransactionResult> refundTransaction(TransactionRefund refund) {
    return writes.one("Lifecycle/RefundTransaction", refund.wire, refund.key(), reads.options());
  }

  /** Looks up at most 1,000 of the caller's keys. An unused key has the status "key_not_found". */
  public CompletableFuture<List<TransactionResult>> getTransactions(List<String> keys) {
    return reads.getTransactions(keys);
  }

  /** Looks up at most 1,000 accounts by name or id. */
  public CompletableFuture<List<Optional<AccountView>>> getAccounts(List<String> accounts) {
    return reads.getAccounts(accounts);
  }

  /** Looks up one account by name or id. */
  public CompletableFuture<Optional<AccountView>> getAccount(String account) {
    return getAccounts(List.of(account)).thenApply(found -> found.get(0));
  }

  /** Looks up at most 1,000 transfers, with their hold state and refunded amount. */
  public CompletableFuture<List<Optional<TransferView>>> getTransfers(List<UUID> ids) {
    return reads.getTransfers(ids);
  }

  /**
   * Lists accounts: by last edit if the query has metadata, else by name if it has a prefix, else
   * by creation.
   */
  public Pager<AccountView> listAccounts(AccountQuery query) {
    return reads.listAccounts(query);
  }

  /** Lists transfers in log order. */
  public Pager<TransferView> listTransfers(TransferQuery query) {
    return reads.listTransfers(query);
  }

  /** Lists an account's open holds, newest first. */
  public Pager<TransferView> listHolds(String account) {
    return reads.listHolds(account);
  }

  /**
   * Returns the next events after a sequence, or from the beginning with 0. It waits up to 2 s for
   * one.
   */
  public CompletableFuture<Event.Page> pollEvents(EventQuery query, long after) {
    return reads.pollEvents(query, after);
  }

  /**
   * Returns an endless, blocking stream of the events after a sequence, which continues across
   * failovers. It throws a {@link FarthingException} when a poll fails or times out, and a {@code
   * CancellationException} when the thread is interrupted. Closing it, from any thread, ends it at
   * once. To resume, pass the last sequence handled.
   *
   * <p>It has one event per transfer or account edit. Prefer {@link #decodedEvents}, which has one
   * per transaction.
   */
  public Stream<Event> events(EventQuery query, long after) {
    return PageStream.of(
            new Event.Page(List.of(), after),
            Event.Page::events,
            last -> pollEvents(query, last.lastSequence()))
        .map(this::unlessClosed);
  }

  /** Like {@link #pollEvents}, for decoded events. */
  public CompletableFuture<DecodedEvent.Page> pollDecodedEvents(
      DecodedEventQuery query, long after) {
    return reads.pollDecodedEvents(query, after);
  }

  /**
   * Returns one event per transaction, with names, metadata and resulting balances. It blocks,
   * fails and resumes like {@link #events}.
   */
  public Stream<DecodedEvent> decodedEvents(DecodedEventQuery query, long after) {
    return PageStream.of(
            new DecodedEvent.Page(List.of(), after),
            DecodedEvent.Page::events,
            last -> pollDecodedEvents(query, last.lastSequence()))
        .map(this::unlessClosed);
  }

  private <T> T unlessClosed(T event) {
    if (reads.route().loop.closed()) {
      throw Failure.CLOSED.toException();
    }
    return event;
  }

  /**
   * Creates up to 8,189 accounts without names, for plain transfers. {@link #openAccounts} opens
   * accounts with names.
   */
  public CompletableFuture<List<Outcome>> createAccounts(List<Account> accounts) {
    return Futures.checked(() -> writes.accounts.create(accounts, reads.options()));
  }

  /**
   * Applies up to 8,189 plain transfers in order. It is the fast path. {@link #transact} takes
   * names, a key and decimal amounts.
   */
  public CompletableFuture<List<Outcome>> createTransfers(List<Transfer> transfers) {
    return Futures.checked(() -> writes.transfers.create(transfers, reads.options()));
  }

  /**
   * Looks up at most 8,189 accounts, for plain transfers. {@link #getAccounts} takes names, and
   * returns decimal balances.
   */
  public CompletableFuture<List<Optional<Account>>> lookupAccounts(List<UUID> ids) {
    return reads.lookupAccounts(ids);
  }

  /**
   * Looks up at most 8,189 plain transfers. {@link #getTransfers} adds names, keys, hold state and
   * refunded amounts.
   */
  public CompletableFuture<List<Optional<Transfer>>> lookupTransfers(List<UUID> ids) {
    return reads.lookupTransfers(ids);
  }

  /**
   * Returns a client of the edge at host:port, with a connection of its own. Keep it for many
   * payments.
   */
  public Edge edge(String address) {
    Check.that(
        reads.route().identity.apiKey.isEmpty(),
        "edges accept no API keys: use a client without one");
    return new Edge(
        new EdgeRoute(reads.route(), Address.parse(address)),
        reads.route(),
        writes.transfers,
        ByteString.EMPTY,
        reads.options());
  }

  /**
   * Finishes the background settlements like {@link #flush}, and then closes the client with all
   * its views and edges. Other writes in flight have an unknown outcome. Waiting needs a free
   * thread of {@link Builder#executor}.
   */
  @Override
  public void close() {
    try {
      Futures.join(metering.close());
    } finally {
      reads.route().loop.close();
    }
  }

  /** The options of a client. */
  public static final class Builder {
    private final List<Address> endpoints;
    private Identity.Source source;
    private String origin;
    private String apiKey = "";
    private String clusterId = "";
    private long timeoutNanos = Options.DEFAULT.timeoutNanos();
    private long queueBytes = 64 << 20;
    private Executor executor;
    private Consumer<UnsettledException> onUnsettled;
    private Address meteringEdge;

    private Builder(String[] endpoints) {
      Check.that(endpoints.length > 0, "a client needs at least one endpoint");
      this.endpoints = Decode.each(List.of(endpoints), Address::parse);
    }

    /**
     * Sets a directory from {@code farthing cert client NAME}, whose files may be replaced at any
     * time. A certificate of another principal is ignored. Without an identity, the client uses
     * plaintext.
     */
    public Builder identity(Path directory) {
      origin = "certificate directory " + Objects.requireNonNull(directory);
      source = file -> Files.readString(directory.resolve(file));
      return this;
    }

    /** Sets an identity from PEM texts in memory. The key is in PKCS #8 format. */
    public Builder identity(String ca, String certificate, String key) {
      origin = "identity in memory";
      source = Map.of("ca.pem", ca, "certificate.pem", certificate, "key.pem", key)::get;
      return this;
    }

    /** Makes every call as the key's principal. A cluster with TLS still needs an identity. */
    public Builder apiKey(String key) {
      apiKey = Check.apiKey(key);
      return this;
    }

    /** Sets the expected cluster. The default is that of the first node to respond. */
    public Builder clusterId(UUID id) {
      clusterId = id.toString();
      return this;
    }

    /** Sets the timeout of each call. The default is 10 s. */
    public Builder timeout(Duration timeout) {
      timeoutNanos = Loop.nanos(timeout);
      Check.that(timeoutNanos > 0, "the timeout must be positive");
      return this;
    }

    /**
     * Bounds the size of unfinished calls, by default at 64 MiB. Further calls fail with
     * OVERLOADED.
     */
    public Builder queueBytes(long bytes) {
      Check.that(bytes > 0, "queueBytes must be positive");
      queueBytes = bytes;
      return this;
    }

    /** Sets the executor that completes futures. The default adds threads while callbacks block. */
    public Builder executor(Executor executor) {
      this.executor = Objects.requireNonNull(executor);
      return this;
    }

    /**
     * Receives the failed settlements that {@link #meter} cannot throw, such as those in the
     * background. It may run concurrently, and must not wait for {@link #flush} or {@link #close}.
     * Without it, or if it throws, they are logged and fail the next flush or close.
     */
    public Builder onUnsettled(Consumer<UnsettledException> handler) {
      onUnsettled = Objects.requireNonNull(handler);
      return this;
    }

    /**
     * Sets the host:port of an edge that decides metered calls, or leaves them to the ledger. While
     * it is unreachable, their outcome is unknown. It cannot be combined with {@link #apiKey}.
     */
    public Builder meteringEdge(String address) {
      meteringEdge = Address.parse(address);
      return this;
    }

    /** Reads the identity and returns a client. The first call connects. */
    public Client build() {
      Check.that(
          meteringEdge == null || apiKey.isEmpty(),
          "meteringEdge cannot be combined with apiKey: an edge knows callers only by certificate");
      Libraries.prepare();
      var identity = new Identity(source, origin, apiKey);
      endpoints.forEach(identity::checkDestination);
      var route = new ClusterRoute(new Loop(queueBytes, executor), identity, endpoints, clusterId);
      var writes = new Writes(route);
      EdgeRoute edge = meteringEdge == null ? null : new EdgeRoute(route, meteringEdge);
      return new Client(
          new Reads(route, new Options(timeoutNanos, ""), Reads.LINEARIZABLE),
          writes,
          new Metering(new MeterRoute(writes, edge, ByteString.EMPTY), onUnsettled));
    }
  }
}
