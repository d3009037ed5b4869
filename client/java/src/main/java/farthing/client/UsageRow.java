package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A sum of posted transfers. A refund counts in its own period, under the label, spender and
 * metadata of its original. It reduces the original's side, which can therefore be negative.
 *
 * @param period the period in local time, such as "2026-12-01", or "" for the whole range
 * @param start the period's first timestamp
 * @param end the first timestamp after the period
 * @param group the group, which is empty if the report is grouped by ledger
 * @param accountId the account, if the report is grouped by account
 * @param label the label of its transfers, as in {@link TransferView#label}
 * @param spender the spender, if the report is grouped by spender
 * @param metadata the requested metadata that the transactions have
 * @param transactionId the transaction, if the report is grouped by transaction
 * @param timestamp the transaction's timestamp, or 0 unless the report is grouped by transaction
 * @param description the transaction's description, if the report is grouped by transaction
 * @param transactionCount the number of transactions, without refunds
 * @param debits the debits, net of refunds
 * @param credits the credits, net of refunds
 * @param refundedDebits the refunds that were subtracted from the debits
 * @param refundedCredits the refunds that were subtracted from the credits
 * @param net credits minus debits
 * @param balance the running balance after this row, if the report covers one account. It is empty
 *     once a time of use has moved a transaction to another period
 * @param quantities sums, net of refunds. A transaction counts once in each row that has one of its
 *     transfers
 * @param paidByCredit the part of the row's charges that granted credit paid, net of refunds
 */
public record UsageRow(
    String period,
    long start,
    long end,
    long ledger,
    String currency,
    String group,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<UUID> accountId,
    String label,
    String spender,
    Map<String, String> metadata,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<UUID> transactionId,
    long timestamp,
    String description,
    long transactionCount,
    BigDecimal debits,
    BigDecimal credits,
    BigDecimal refundedDebits,
    BigDecimal refundedCredits,
    BigDecimal net,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<BigDecimal> balance,
    Map<String, BigInteger> quantities,
    BigDecimal paidByCredit) {
  static UsageRow from(BooksOuterClass.UsageRow wire) {
    return new UsageRow(
        wire.getPeriod(),
        wire.getStart(),
        wire.getEnd(),
        Integer.toUnsignedLong(wire.getLedger()),
        wire.getCurrency(),
        wire.getGroup(),
        Decode.optionalId(wire.getAccountId()),
        wire.getLabel(),
        wire.getSpender(),
        wire.getMetadataMap(),
        Decode.optionalId(wire.getTransactionId()),
        wire.getTimestamp(),
        wire.getDescription(),
        wire.getTransactionCount(),
        Decode.decimal(wire.getDebits()),
        Decode.decimal(wire.getCredits()),
        Decode.decimal(wire.getRefundedDebits()),
        Decode.decimal(wire.getRefundedCredits()),
        Decode.decimal(wire.getNet()),
        Decode.optionalDecimal(wire.getBalance()),
        wire.getQuantitiesMap().entrySet().stream()
            .collect(
                Collectors.toUnmodifiableMap(
                    Map.Entry::getKey, sum -> new BigInteger(sum.getValue()))),
        Decode.decimal(wire.getPaidByCredit()));
  }
}
