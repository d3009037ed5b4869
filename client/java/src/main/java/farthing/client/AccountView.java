package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BillingOuterClass;
import java.math.BigDecimal;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * An account with its billing details. Amounts have the ledger's scale.
 *
 * @param balance posted credits minus posted debits
 * @param available the balance minus pending debits, plus the overdraft limit. With
 *     CREDITS_MUST_NOT_EXCEED_DEBITS: posted debits minus all credits
 * @param overdraftLimit empty if debits are unlimited
 * @param version counts the writes of name, description, metadata and limit
 */
@JsonAdapter(ResultAdapters.class)
public record AccountView(
    Account account,
    String name,
    String description,
    Map<String, String> metadata,
    BigDecimal balance,
    BigDecimal available,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<BigDecimal> overdraftLimit,
    long version,
    String currency,
    int scale) {
  public UUID id() {
    return account.id();
  }

  /** Returns "open", "frozen" or "closed". It is empty in events. */
  public String state() {
    return Extras.of(this).state();
  }

  /** Returns the granted credit that is part of {@link #available}, if the account has grants. */
  public Optional<BigDecimal> credit() {
    return Optional.ofNullable(Extras.of(this).credit());
  }

  /**
   * Returns the purpose of an unnamed account of Farthing's services, such as "Rail fees", or else
   * "". The wording is not stable.
   */
  public String label() {
    return Extras.of(this).label();
  }

  AccountView with(Extras.OfAccount extras) {
    return new AccountView(
        account,
        name,
        description,
        new Extras.Pairs(metadata, extras),
        balance,
        available,
        overdraftLimit,
        version,
        currency,
        scale);
  }

  static Optional<AccountView> from(BillingOuterClass.AccountView wire) {
    if (!wire.hasAccount()) {
      return Optional.empty();
    }
    int scale = wire.getScale();
    var extras =
        new Extras.OfAccount(
            wire.getState(),
            Decode.optionalAmount(wire.getCredit(), scale).orElse(null),
            wire.getLabel());
    return Optional.of(
        new AccountView(
            Decode.account(wire.getAccount(), scale),
            wire.getName(),
            wire.getDescription(),
            new Extras.Pairs(wire.getMetadataMap(), extras),
            Decode.amount(wire.getBalance(), scale),
            Decode.amount(wire.getAvailable(), scale),
            Decode.optionalAmount(wire.getOverdraftLimit(), scale),
            wire.getVersion(),
            wire.getCurrency(),
            scale));
  }
}
