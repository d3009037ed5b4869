package farthing.client;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The cost of a metered call, for {@link Client#settleCall}. Each {@code with} method returns a
 * copy.
 *
 * @param key the call's key, without a suffix
 * @param quantities as in {@link Transaction#withQuantities}
 * @param usedAt as in {@link Transaction#withUsedAt}
 */
public record Settlement(
    String key,
    BigDecimal cost,
    List<Share> shares,
    Map<String, Long> quantities,
    Optional<Instant> usedAt) {
  public Settlement {
    Check.callKey(key);
    Amounts.normalise(cost);
    shares = Check.items(shares, Check.MAX_SHARES);
    quantities = Check.quantities(quantities);
    usedAt.ifPresent(Check::timestamp);
  }

  public static Settlement of(String key, BigDecimal cost) {
    return new Settlement(key, cost, List.of(), Map.of(), Optional.empty());
  }

  public Settlement withShares(List<Share> shares) {
    return new Settlement(key, cost, shares, quantities, usedAt);
  }

  public Settlement withQuantities(Map<String, Long> quantities) {
    return new Settlement(key, cost, shares, quantities, usedAt);
  }

  public Settlement withUsedAt(Instant time) {
    return new Settlement(key, cost, shares, quantities, Optional.of(time));
  }

  Transaction transaction() {
    var transaction =
        Transaction.of(key + ":cost", Leg.settleByKey(key, cost).withShares(shares))
            .withQuantities(quantities);
    return usedAt.map(transaction::withUsedAt).orElse(transaction);
  }
}
