package farthing.client;

import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;

/**
 * One line of a balanced entry for a general ledger. It is the change of its group's rounded
 * balance, so rounding errors never accumulate.
 */
public final class JournalLine extends Value {
  private final String entry;
  private final String date;
  private final long ledger;
  private final String currency;
  private final String kind;
  private final String account;
  private final BigDecimal debit;
  private final BigDecimal credit;

  JournalLine(BooksOuterClass.JournalLine wire) {
    entry = wire.getEntry();
    date = wire.getDate();
    ledger = Integer.toUnsignedLong(wire.getLedger());
    currency = wire.getCurrency();
    kind = wire.getKind();
    account = wire.getAccount();
    debit = Decode.decimal(wire.getDebit());
    credit = Decode.decimal(wire.getCredit());
  }

  /** Returns the name that all lines of the entry share, such as "978/2026-12". */
  public String entry() {
    return entry;
  }

  /** Returns the period's last local day, such as "2026-12-31". An opening entry has the first. */
  public String date() {
    return date;
  }

  public long ledger() {
    return ledger;
  }

  public String currency() {
    return currency;
  }

  /** Returns "account", "rounding", or "other" for the accounts that the report does not cover. */
  public String kind() {
    return kind;
  }

  /** Returns the account of the general ledger. */
  public String account() {
    return account;
  }

  /** Returns the debit, which is zero if the line is a credit. */
  public BigDecimal debit() {
    return debit;
  }

  /** Returns the credit, which is zero if the line is a debit. */
  public BigDecimal credit() {
    return credit;
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(entry, date, ledger, currency, kind, account, debit, credit);
  }
}
