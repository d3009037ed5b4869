package farthing.client;

import farthing.v1.BooksOuterClass.ListJournalRequest;

/** Selects the entries of a journal. Each {@code with} method returns a copy. */
public final class JournalQuery {
  final ListJournalRequest wire;

  private JournalQuery(ListJournalRequest.Builder builder) {
    wire = builder.build();
  }

  /**
   * Each group is an account of the general ledger. Grouping by ledger stands for grouping by name.
   */
  public static JournalQuery of(ReportAccounts accounts, ReportRange range) {
    return new JournalQuery(
        ListJournalRequest.newBuilder().setAccounts(accounts.wire).setRange(range.wire));
  }

  /** Starts with an entry for the balances before the range. */
  public JournalQuery withOpeningEntry() {
    return new JournalQuery(wire.toBuilder().setIncludeOpening(true));
  }

  /**
   * Rounds to this many decimals, but to no more than the ledger's scale. The default is that of
   * the currency in ISO 4217, or else 2.
   */
  public JournalQuery withDecimals(int decimals) {
    return new JournalQuery(wire.toBuilder().setDecimals(Check.unsigned32("decimals", decimals)));
  }
}
