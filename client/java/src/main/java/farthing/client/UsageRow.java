package farthing.client;

import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A sum of posted transfers. A refund counts in its own period, under the label, spender and
 * metadata of its original. It reduces the original's side, which can therefore be negative.
 */
public final class UsageRow extends Value {
  private final String period;
  private final long start;
  private final long end;
  private final long ledger;
  private final String currency;
  private final String group;
  private final UUID accountId;
  private final String label;
  private final String spender;
  private final Map<String, String> metadata;
  private final UUID transactionId;
  private final long timestamp;
  private final String description;
  private final long transactionCount;
  private final BigDecimal debits;
  private final BigDecimal credits;
  private final BigDecimal refundedDebits;
  private final BigDecimal refundedCredits;
  private final BigDecimal net;
  private final BigDecimal balance;

  UsageRow(BooksOuterClass.UsageRow wire) {
    period = wire.getPeriod();
    start = wire.getStart();
    end = wire.getEnd();
    ledger = Integer.toUnsignedLong(wire.getLedger());
    currency = wire.getCurrency();
    group = wire.getGroup();
    accountId = Decode.optionalId(wire.getAccountId()).orElse(null);
    label = wire.getLabel();
    spender = wire.getSpender();
    metadata = wire.getMetadataMap();
    transactionId = Decode.optionalId(wire.getTransactionId()).orElse(null);
    timestamp = wire.getTimestamp();
    description = wire.getDescription();
    transactionCount = wire.getTransactionCount();
    debits = Decode.decimal(wire.getDebits());
    credits = Decode.decimal(wire.getCredits());
    refundedDebits = Decode.decimal(wire.getRefundedDebits());
    refundedCredits = Decode.decimal(wire.getRefundedCredits());
    net = Decode.decimal(wire.getNet());
    balance = Decode.optionalDecimal(wire.getBalance()).orElse(null);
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

  /** Returns the label of its transfers, as in {@link TransferView#label}. */
  public String label() {
    return label;
  }

  /** Returns the spender, if the report is grouped by spender. */
  public String spender() {
    return spender;
  }

  /** Returns the requested metadata that the transactions have. */
  public Map<String, String> metadata() {
    return metadata;
  }

  /** Returns the transaction, if the report is grouped by transaction. */
  public Optional<UUID> transactionId() {
    return Optional.ofNullable(transactionId);
  }

  /** Returns the transaction's timestamp, or 0 unless the report is grouped by transaction. */
  public long timestamp() {
    return timestamp;
  }

  /** Returns the transaction's description, if the report is grouped by transaction. */
  public String description() {
    return description;
  }

  /** Returns the number of transactions, without refunds. */
  public long transactionCount() {
    return transactionCount;
  }

  /** Returns the debits, net of refunds. */
  public BigDecimal debits() {
    return debits;
  }

  /** Returns the credits, net of refunds. */
  public BigDecimal credits() {
    return credits;
  }

  /** Returns the refunds that were subtracted from the debits. */
  public BigDecimal refundedDebits() {
    return refundedDebits;
  }

  /** Returns the refunds that were subtracted from the credits. */
  public BigDecimal refundedCredits() {
    return refundedCredits;
  }

  /** Returns credits minus debits. */
  public BigDecimal net() {
    return net;
  }

  /** Returns the running balance after this row, if the report covers one account. */
  public Optional<BigDecimal> balance() {
    return Optional.ofNullable(balance);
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
        label,
        spender,
        metadata,
        transactionId,
        timestamp,
        description,
        transactionCount,
        debits,
        credits,
        refundedDebits,
        refundedCredits,
        net,
        balance);
  }
}
