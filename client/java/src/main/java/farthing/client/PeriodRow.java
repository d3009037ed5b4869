package farthing.client;

import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The posted amounts of a group of accounts in one period, including refunds. */
public final class PeriodRow extends Value {
  private final String period;
  private final long start;
  private final long end;
  private final long ledger;
  private final String currency;
  private final String group;
  private final UUID accountId;
  private final long accountCount;
  private final BigDecimal openingBalance;
  private final BigDecimal debits;
  private final BigDecimal credits;
  private final BigDecimal closingBalance;

  PeriodRow(BooksOuterClass.PeriodRow wire) {
    period = wire.getPeriod();
    start = wire.getStart();
    end = wire.getEnd();
    ledger = Integer.toUnsignedLong(wire.getLedger());
    currency = wire.getCurrency();
    group = wire.getGroup();
    accountId = Decode.optionalId(wire.getAccountId()).orElse(null);
    accountCount = wire.getAccountCount();
    openingBalance = Decode.decimal(wire.getOpeningBalance());
    debits = Decode.decimal(wire.getDebits());
    credits = Decode.decimal(wire.getCredits());
    closingBalance = Decode.decimal(wire.getClosingBalance());
  }

  /** Returns the period in local time, such as "2026-12-01", or "" for the whole range. */
  public String period() {
    return period;
  }

  /** Returns the period's first timestamp. */
  public long start() {
    return start;
  }

  /** Returns the first timestamp after the period. */
  public long end() {
    return end;
  }

  public long ledger() {
    return ledger;
  }

  public String currency() {
    return currency;
  }

  /** Returns the group, which is empty if the report is grouped by ledger. */
  public String group() {
    return group;
  }

  /** Returns the account, if the report is grouped by account. */
  public Optional<UUID> accountId() {
    return Optional.ofNullable(accountId);
  }

  public long accountCount() {
    return accountCount;
  }

  public BigDecimal openingBalance() {
    return openingBalance;
  }

  public BigDecimal debits() {
    return debits;
  }

  public BigDecimal credits() {
    return credits;
  }

  /** Returns the opening balance plus credits minus debits. */
  public BigDecimal closingBalance() {
    return closingBalance;
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(
        period,
        start,
        end,
        ledger,
        currency,
        group,
        accountId,
        accountCount,
        openingBalance,
        debits,
        credits,
        closingBalance);
  }
}
