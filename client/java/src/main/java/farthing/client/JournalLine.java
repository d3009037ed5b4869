package farthing.client;

import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;

/**
 * One line of a balanced entry for a general ledger. It is the change of its group's rounded
 * balance, so rounding errors never accumulate.
 *
 * @param entry the name that all lines of the entry share, such as "978/2026-12"
 * @param date the period's last local day, such as "2026-12-31". An opening entry has the first
 * @param kind "account", "debt", "rounding", or "other" for the accounts that the report does not
 *     cover
 * @param account the account of the general ledger
 * @param debit the debit, which is zero if the line is a credit
 * @param credit the credit, which is zero if the line is a debit
 */
public record JournalLine(
    String entry,
    String date,
    long ledger,
    String currency,
    String kind,
    String account,
    BigDecimal debit,
    BigDecimal credit) {
  static JournalLine from(BooksOuterClass.JournalLine wire) {
    return new JournalLine(
        wire.getEntry(),
        wire.getDate(),
        Integer.toUnsignedLong(wire.getLedger()),
        wire.getCurrency(),
        wire.getKind(),
        wire.getAccount(),
        Decode.decimal(wire.getDebit()),
        Decode.decimal(wire.getCredit()));
  }
}
