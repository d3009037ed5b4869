package farthing.client;

import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A declined transaction. The amount and accounts are those of its declined leg, if the caller may
 * read it. A decline from below feature level 4 has no key, client, description, spender, amount or
 * credit account.
 */
public final class DeclineView extends Value {
  private final UUID transactionId;
  private final long timestamp;
  private final String status;
  private final String reason;
  private final String key;
  private final String client;
  private final String description;
  private final String spender;
  private final BigDecimal amount;
  private final String currency;
  private final UUID debitAccountId;
  private final String debitAccountName;
  private final UUID creditAccountId;
  private final String creditAccountName;
  private final AccountBalance balance;
  private final SpendingLimit exceededLimit;

  DeclineView(BooksOuterClass.DeclineView wire) {
    transactionId = UUID.fromString(wire.getTransactionId());
    timestamp = wire.getTimestamp();
    status = wire.getStatus();
    reason = wire.getReason();
    key = wire.getKey();
    client = wire.getClient();
    description = wire.getDescription();
    spender = wire.getSpender();
    amount = Decode.optionalDecimal(wire.getAmount()).orElse(null);
    currency = wire.getCurrency();
    debitAccountId = Decode.optionalId(wire.getDebitAccountId()).orElse(null);
    debitAccountName = wire.getDebitAccountName();
    creditAccountId = Decode.optionalId(wire.getCreditAccountId()).orElse(null);
    creditAccountName = wire.getCreditAccountName();
    balance = wire.hasBalance() ? AccountBalance.from(wire.getBalance()) : null;
    exceededLimit = wire.hasExceededLimit() ? SpendingLimit.from(wire.getExceededLimit()) : null;
  }

  public UUID transactionId() {
    return transactionId;
  }

  public long timestamp() {
    return timestamp;
  }

  /** Returns the status, as in {@link TransactionResult}. */
  public String status() {
    return status;
  }

  /** Returns the status in words. The wording is not stable. */
  public String reason() {
    return reason;
  }

  public String key() {
    return key;
  }

  /** Returns the principal that sent it, such as "client/shop". */
  public String client() {
    return client;
  }

  public String description() {
    return description;
  }

  public String spender() {
    return spender;
  }

  /** Returns the amount. It is empty if the leg asked for all that remains. */
  public Optional<BigDecimal> amount() {
    return Optional.ofNullable(amount);
  }

  public String currency() {
    return currency;
  }

  public Optional<UUID> debitAccountId() {
    return Optional.ofNullable(debitAccountId);
  }

  public String debitAccountName() {
    return debitAccountName;
  }

  public Optional<UUID> creditAccountId() {
    return Optional.ofNullable(creditAccountId);
  }

  public String creditAccountName() {
    return creditAccountName;
  }

  /** Returns the balance of the debit account at that time. */
  public Optional<AccountBalance> balance() {
    return Optional.ofNullable(balance);
  }

  /** Returns the spending limit that caused the decline, if one did. */
  public Optional<SpendingLimit> exceededLimit() {
    return Optional.ofNullable(exceededLimit);
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(
        transactionId,
        timestamp,
        status,
        reason,
        key,
        client,
        description,
        spender,
        amount,
        currency,
        debitAccountId,
        debitAccountName,
        creditAccountId,
        creditAccountName,
        balance,
        exceededLimit);
  }
}
