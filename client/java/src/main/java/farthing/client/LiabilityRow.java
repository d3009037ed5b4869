package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BooksOuterClass;
import java.math.BigDecimal;
import java.util.Optional;
import java.util.UUID;

/**
 * The balance of a group of accounts as cash, credit and debt. Open holds change none of them.
 *
 * @param group the group, which is empty if the report is grouped by ledger
 * @param accountId the account, if the report is grouped by account
 * @param cash the cash of the accounts that have some. One account's debt does not reduce it
 * @param credit the granted credit that had neither been spent nor ended
 * @param expiredCredit the expired or revoked credit that had not left the wallets yet
 * @param balance the sum of the other amounts, with debt subtracted
 * @param suspense the money that waited in suspense accounts. It is owed to customers, like cash
 * @param earnedByStreams what streams had earned and not yet paid to their payees
 */
public record LiabilityRow(
    long ledger,
    String currency,
    String group,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<UUID> accountId,
    long accountCount,
    BigDecimal cash,
    BigDecimal credit,
    BigDecimal expiredCredit,
    BigDecimal debt,
    BigDecimal balance,
    BigDecimal suspense,
    BigDecimal earnedByStreams) {
  static LiabilityRow from(BooksOuterClass.LiabilityRow wire) {
    return new LiabilityRow(
        Integer.toUnsignedLong(wire.getLedger()),
        wire.getCurrency(),
        wire.getGroup(),
        Decode.optionalId(wire.getAccountId()),
        wire.getAccountCount(),
        Decode.decimal(wire.getCash()),
        Decode.decimal(wire.getCredit()),
        Decode.decimal(wire.getExpiredCredit()),
        Decode.decimal(wire.getDebt()),
        Decode.decimal(wire.getBalance()),
        Decode.decimal(wire.getSuspense()),
        Decode.decimal(wire.getEarnedByStreams()));
  }
}
