package farthing.client;

import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The balance of a group of accounts as cash, credit and debt. Open holds change none of them. */
public final class LiabilityRow extends Value {
  private final long ledger;
  private final String currency;
  private final String group;
  private final UUID accountId;
  private final long accountCount;
  private final BigDecimal cash;
  private final BigDecimal credit;
  private final BigDecimal expiredCredit;
  private final BigDecimal debt;
  private final BigDecimal balance;

  LiabilityRow(BooksOuterClass.LiabilityRow wire) {
    ledger = Integer.toUnsignedLong(wire.getLedger());
    currency = wire.getCurrency();
    group = wire.getGroup();
    accountId = Decode.optionalId(wire.getAccountId()).orElse(null);
    accountCount = wire.getAccountCount();
    cash = Decode.decimal(wire.getCash());
    credit = Decode.decimal(wire.getCredit());
    expiredCredit = Decode.decimal(wire.getExpiredCredit());
    debt = Decode.decimal(wire.getDebt());
    balance = Decode.decimal(wire.getBalance());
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

  /** Returns the cash of the accounts that have some. One account's debt does not reduce it. */
  public BigDecimal cash() {
    return cash;
  }

  /** Returns the granted credit that had neither been spent nor ended. */
  public BigDecimal credit() {
    return credit;
  }

  /** Returns the expired or revoked credit that had not left the wallets yet. */
  public BigDecimal expiredCredit() {
    return expiredCredit;
  }

  public BigDecimal debt() {
    return debt;
  }

  /** Returns cash plus credit plus expired credit minus debt. */
  public BigDecimal balance() {
    return balance;
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(
        ledger,
        currency,
        group,
        accountId,
        accountCount,
        cash,
        credit,
        expiredCredit,
        debt,
        balance);
  }
}
