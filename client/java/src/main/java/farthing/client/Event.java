package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BillingOuterClass.BillingEvent;
import java.util.List;
import java.util.Optional;

/**
 * One change, with either a transfer or an account. What changes later is zero or empty in its
 * view: balances, hold state and refunded amount.
 */
public record Event(
    long sequence,
    long timestamp,
    Kind kind,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<TransferView> transfer,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<AccountView> account) {
  /** What happened. */
  public enum Kind {
    TRANSFER_CREATED,
    HOLD_EXPIRED,
    ACCOUNT_CREATED,
    ACCOUNT_UPDATED,
    /** A kind from a newer server, without a view. */
    UNKNOWN
  }

  /**
   * The result of one poll, which may have no events. The next poll starts after {@code
   * lastSequence}.
   */
  public record Page(List<Event> events, long lastSequence) {}

  static Event from(BillingEvent wire) {
    Kind kind =
        switch (wire.getBodyCase()) {
          case TRANSFER_CREATED -> Kind.TRANSFER_CREATED;
          case HOLD_EXPIRED -> Kind.HOLD_EXPIRED;
          case ACCOUNT_CREATED -> Kind.ACCOUNT_CREATED;
          case ACCOUNT_UPDATED -> Kind.ACCOUNT_UPDATED;
          case BODY_NOT_SET -> Kind.UNKNOWN;
        };
    return new Event(
        wire.getSequence(),
        wire.getTimestamp(),
        kind,
        TransferView.from(
            wire.hasHoldExpired() ? wire.getHoldExpired() : wire.getTransferCreated()),
        AccountView.from(
            wire.hasAccountUpdated() ? wire.getAccountUpdated() : wire.getAccountCreated()));
  }
}
