package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A payment to a bank account. Text that is not set is empty.
 *
 * @param status "ready", "sent", "review", "paid", "divided", "failed", "cancelled" or "returned"
 * @param lastFailure the most recent failure, which a later attempt may have overcome
 * @param createdAt a timestamp
 */
public record Payout(
    UUID id,
    String status,
    BigDecimal amount,
    String currency,
    UUID debitAccountId,
    String payeeName,
    String payeeAccount,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<PostalAddress> payeeAddress,
    String reference,
    String remittance,
    String rail,
    String lastFailure,
    List<Part> parts,
    long createdAt) {

  /** A part of a divided payout, which is paid separately. */
  public record Part(String status, BigDecimal amount, String rail, String lastFailure) {

    static Part from(JsonFields json) {
      return new Part(
          json.text("status"),
          json.amount("amount"),
          json.textOrEmpty("rail"),
          json.textOrEmpty("last_failure"));
    }
  }

  /** An address in Latin script. All but the town and the ISO 3166-1 country may be empty. */
  public record PostalAddress(
      String street,
      String buildingNumber,
      String postalCode,
      String town,
      String region,
      String country) {

    static PostalAddress from(JsonFields json) {
      return new PostalAddress(
          json.text("street"),
          json.text("building_number"),
          json.text("postal_code"),
          json.text("town"),
          json.text("region"),
          json.text("country"));
    }
  }

  static Payout from(JsonFields json) {
    return new Payout(
        json.id("id"),
        json.text("status"),
        json.amount("amount"),
        json.text("currency"),
        json.id("debit_account_id"),
        json.text("payee_name"),
        json.text("payee_account"),
        json.object("payee_address").map(PostalAddress::from),
        json.textOrEmpty("reference"),
        json.text("remittance"),
        json.textOrEmpty("rail"),
        json.textOrEmpty("last_failure"),
        json.list("parts", Part::from),
        json.timestamp("created_at"));
  }
}
