package farthing.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Finds the ledger of a currency in one reading of the list of ledgers. */
record Currencies(List<Ledger> ledgers) {
  private static final int MAX_LEDGERS_IN_ERROR = 20;

  static CompletableFuture<Currencies> read(Reads reads) {
    List<Ledger> ledgers = new ArrayList<>();
    return reads
        .listLedgers()
        .forEachAsync(ledgers::add)
        .thenApply(done -> new Currencies(ledgers));
  }

  /** Throws unless exactly one ledger has the currency. */
  Ledger ledgerOf(String currency) {
    var matches = ledgers.stream().filter(ledger -> ledger.currency().equals(currency)).toList();
    if (matches.size() == 1) {
      return matches.get(0);
    }
    if (matches.size() > 1) {
      throw Check.invalid(
          "several ledgers have the currency \"%s\"; use the number of one: %s"
              .formatted(currency, describe(matches)));
    }
    var others = ledgers.stream().filter(ledger -> !ledger.currency().isEmpty()).toList();
    String advice =
        others.isEmpty() ? "create one with createLedgers" : "the ledgers are " + describe(others);
    throw Check.invalid("no ledger has the currency \"" + currency + "\"; " + advice);
  }

  NewAccount resolve(NewAccount account) {
    return account.currency.isEmpty()
        ? account
        : account.onLedger(ledgerOf(account.currency).number());
  }

  private static String describe(List<Ledger> candidates) {
    String shown =
        candidates.stream()
            .limit(MAX_LEDGERS_IN_ERROR)
            .map(
                ledger ->
                    ledger.number() + " (" + ledger.currency() + ", scale " + ledger.scale() + ")")
            .collect(Collectors.joining(", "));
    int more = candidates.size() - MAX_LEDGERS_IN_ERROR;
    return more > 0 ? shown + " and " + more + " more" : shown;
  }
}
