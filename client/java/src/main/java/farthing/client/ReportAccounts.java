package farthing.client;

import farthing.v1.BillingOuterClass.Grouping;
import farthing.v1.BooksOuterClass;

/**
 * Selects the accounts of a report, and groups them. Groups never span ledgers. Each {@code with}
 * method returns a copy.
 */
public final class ReportAccounts {
  final BooksOuterClass.ReportAccounts wire;

  private ReportAccounts(BooksOuterClass.ReportAccounts.Builder builder) {
    wire = builder.build();
  }

  public static ReportAccounts byLedger() {
    return by(Grouping.GROUPING_LEDGER, 0);
  }

  public static ReportAccounts byCode() {
    return by(Grouping.GROUPING_CODE, 0);
  }

  /** Groups by the first {@code depth} parts of the name, which colons separate. */
  public static ReportAccounts byName(int depth) {
    return by(Grouping.GROUPING_NAME, depth);
  }

  public static ReportAccounts byAccount() {
    return by(Grouping.GROUPING_ACCOUNT, 0);
  }

  /** Selects one account by name or id. An unknown account fails the report with INVALID. */
  public ReportAccounts withAccount(String account) {
    return new ReportAccounts(wire.toBuilder().setAccount(Check.account(account)));
  }

  public ReportAccounts withNamePrefix(String prefix) {
    return new ReportAccounts(wire.toBuilder().setNamePrefix(Check.text(prefix)));
  }

  public ReportAccounts withLedger(long ledger) {
    return new ReportAccounts(wire.toBuilder().setLedger(Check.unsigned32("ledger", ledger)));
  }

  public ReportAccounts withCode(int code) {
    return new ReportAccounts(wire.toBuilder().setCode(Check.code(code)));
  }

  /** Groups the accounts that have this metadata key, such as "gl_account", by its value. */
  public ReportAccounts withAccountKey(String key) {
    return new ReportAccounts(wire.toBuilder().setAccountKey(Check.text(key)));
  }

  private static ReportAccounts by(Grouping grouping, int depth) {
    return new ReportAccounts(
        BooksOuterClass.ReportAccounts.newBuilder()
            .setGroupBy(grouping)
            .setNameDepth(Check.unsigned32("depth", depth)));
  }
}
