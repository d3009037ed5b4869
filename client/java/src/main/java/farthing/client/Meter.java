package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes a call for {@link Client#meter}. Each {@code with} method returns a copy. */
public final class Meter {
  /** The work to bill. It passes its cost to {@link Call#charge}. */
  @FunctionalInterface
  public interface Work<T, E extends Exception> {
    T run(Call call) throws E;
  }

  /**
   * What a metered call produced.
   *
   * @param value what the work returned
   * @param settlement the settlement's result; empty with {@link #withBackground}
   */
  public record Result<T>(
      T value,
      @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
          Optional<TransactionResult> settlement) {}

  /** Records the cost of the work. It is thread-safe. */
  public static final class Call {
    final Meter meter;
    final MeterRoute route;
    private Settlement settlement;
    private boolean ended;

    Call(Meter meter, MeterRoute route) {
      this.meter = meter;
      this.route = route;
    }

    public void charge(BigDecimal cost) {
      charge(cost, Map.of());
    }

    /**
     * Records the total cost and quantities so far, and sends nothing. The last valid call counts.
     */
    public synchronized void charge(BigDecimal cost, Map<String, Long> quantities) {
      Check.that(!ended, "the call has ended; charge before its work returns");
      settlement =
          Settlement.of(meter.key(), cost).withShares(meter.shares).withQuantities(quantities);
    }

    synchronized Optional<Settlement> end() {
      ended = true;
      return Optional.ofNullable(settlement);
    }
  }

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(600);

  final Transaction hold;
  final boolean background;
  private final List<Share> shares;

  private Meter(Transaction hold, List<Share> shares, boolean background) {
    this.hold = hold;
    this.shares = shares;
    this.background = background;
  }

  /**
   * Takes a key of 1 to 250 bytes. It must not end in ":cost" or ":void", which the settlement and
   * the void append.
   */
  public static Meter of(String key, String debit, String credit, BigDecimal estimate) {
    Leg leg = Leg.hold(debit, credit, estimate).withTimeout(DEFAULT_TIMEOUT);
    return new Meter(Transaction.of(Check.callKey(key), leg), List.of(), false);
  }

  public String key() {
    return hold.key();
  }

  /**
   * Sets when the hold expires, in whole seconds. The default is 600 s. A later settlement still
   * bills.
   */
  public Meter withTimeout(Duration timeout) {
    var wire = hold.wire.toBuilder();
    wire.getLegsBuilder(0).setTimeoutS(Check.seconds(timeout));
    return new Meter(new Transaction(wire), shares, background);
  }

  /** Sets up to 16 shares of the cost. */
  public Meter withShares(List<Share> shares) {
    return new Meter(hold, Check.items(shares, Check.MAX_SHARES), background);
  }

  /** As in {@link Transaction#withSpenders}. */
  public Meter withSpenders(List<String> spenders) {
    return new Meter(hold.withSpenders(spenders), shares, background);
  }

  public Meter withDescription(String description) {
    return new Meter(hold.withDescription(description), shares, background);
  }

  public Meter withMetadata(Map<String, String> metadata) {
    return new Meter(hold.withMetadata(metadata), shares, background);
  }

  /**
   * Returns as soon as the work ends, unless 1,024 calls are being settled already. A failed
   * settlement goes to {@link Client.Builder#onUnsettled}.
   */
  public Meter withBackground() {
    return new Meter(hold, shares, true);
  }
}
