package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.util.Optional;
import java.util.UUID;

/**
 * A declined transaction. The amount and accounts are those of its declined leg, if the caller may
 * read it. A decline that was stored without details has no key, client, description, spender,
 * amount or credit account.
 *
 * @param status the status, as in {@link TransactionResult}
 * @param reason the status in words. The wording is not stable
 * @param client the principal that sent it, such as "client/shop"
 * @param amount the amount. It is empty if the leg asked for all that remains
 * @param balance the balance of the debit account at that time
 * @param exceededLimit the spending limit that caused the decline, if one did
 * @param cause as in {@link TransactionResult}
 */
public record DeclineView(
    UUID transactionId,
    long timestamp,
    String status,
    String reason,
    String key,
    String client,
    String description,
    String spender,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<BigDecimal> amount,
    String currency,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<UUID> debitAccountId,
    String debitAccountName,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<UUID> creditAccountId,
    String creditAccountName,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<AccountBalance> balance,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<SpendingLimit> exceededLimit,
    String cause) {
  static DeclineView from(BooksOuterClass.DeclineView wire) {
    return new DeclineView(
        UUID.fromString(wire.getTransactionId()),
        wire.getTimestamp(),
        wire.getStatus(),
        wire.getReason(),
        wire.getKey(),
        wire.getClient(),
        wire.getDescription(),
        wire.getSpender(),
        Decode.optionalDecimal(wire.getAmount()),
        wire.getCurrency(),
        Decode.optionalId(wire.getDebitAccountId()),
        wire.getDebitAccountName(),
        Decode.optionalId(wire.getCreditAccountId()),
        wire.getCreditAccountName(),
        wire.hasBalance() ? Optional.of(AccountBalance.from(wire.getBalance())) : Optional.empty(),
        wire.hasExceededLimit()
            ? Optional.of(SpendingLimit.from(wire.getExceededLimit()))
            : Optional.empty(),
        wire.getCause());
  }
}
