package farthing.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;

/** A payout to start. Each {@code with} method returns a copy. */
public final class NewPayout {
  /**
   * The sender or recipient, as banks know it.
   *
   * @param account an IBAN or account number
   * @param bank a BIC or routing number; may be empty with an IBAN
   */
  public record Party(String name, String account, String bank) {
    public Party(String name, String iban) {
      this(name, iban, "");
    }

    private JsonObject json() {
      return object(Map.of("name", name, "account", account, "bank", bank));
    }
  }

  final JsonObject json;

  private NewPayout(JsonObject json) {
    this.json = json;
  }

  /** Takes the debit account's name or id, and the ISO 4217 code of its ledger. */
  public static NewPayout of(
      String debitAccount, BigDecimal amount, String currency, Party payer, Party payee) {
    var fields =
        Map.of(
            "debit_account", debitAccount, "amount", Amounts.format(amount), "currency", currency);
    return new NewPayout(object(fields)).with("payer", payer.json()).with("payee", payee.json());
  }

  /** Sets up to 140 characters that the payee sees. */
  public NewPayout withRemittance(String text) {
    return with("remittance", new JsonPrimitive(Check.text(text)));
  }

  /** Sets an ISO 11649 creditor reference, which ISO 20022 rails send instead of the remittance. */
  public NewPayout withReference(String reference) {
    return with("reference", new JsonPrimitive(Check.text(reference)));
  }

  public NewPayout withPayeeAddress(Payout.PostalAddress address) {
    return with(
        "payee_address",
        object(
            Map.of(
                "street", address.street(),
                "building_number", address.buildingNumber(),
                "postal_code", address.postalCode(),
                "town", address.town(),
                "region", address.region(),
                "country", address.country())));
  }

  /** Sets the code of its transfers. The default is 1. */
  public NewPayout withCode(int code) {
    return with("code", new JsonPrimitive(Check.code(code)));
  }

  /** Sets how long workers keep trying, in whole seconds. The default is a day. */
  public NewPayout withDeadline(Duration deadline) {
    return with("deadline_s", new JsonPrimitive(Integer.toUnsignedLong(Check.seconds(deadline))));
  }

  /** Uses only this rail. */
  public NewPayout withRail(String rail) {
    return with("rail", new JsonPrimitive(Check.text(rail)));
  }

  private NewPayout with(String name, JsonElement value) {
    JsonObject copy = json.deepCopy();
    copy.add(name, value);
    return new NewPayout(copy);
  }

  private static JsonObject object(Map<String, String> fields) {
    var object = new JsonObject();
    fields.forEach((name, value) -> object.addProperty(name, Check.text(value)));
    return object;
  }
}
