package farthing.client;

import farthing.edge.v1.RiskOuterClass;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.Map;

/**
 * A payment for an edge. Accounts are names or ids, and the amount is in the ledger's unit. Each
 * {@code with} method returns a copy.
 */
public final class NamedPayment {
  final RiskOuterClass.NamedPayment wire;
  final Map<String, String> metadata;

  private NamedPayment(RiskOuterClass.NamedPayment.Builder builder, Map<String, String> metadata) {
    wire = builder.build();
    this.metadata = metadata;
  }

  public static NamedPayment of(String debit, String credit, BigDecimal amount) {
    return new NamedPayment(
        RiskOuterClass.NamedPayment.newBuilder()
            .setDebitAccount(Check.text(debit))
            .setCreditAccount(Check.text(credit))
            .setAmount(Amounts.format(amount)),
        Map.of());
  }

  public NamedPayment withCode(int code) {
    return new NamedPayment(wire.toBuilder().setCode(Check.code(code)), metadata);
  }

  /** Sets the context for risk scoring. A retry may have another. */
  public NamedPayment withContext(RiskContext context) {
    return new NamedPayment(wire.toBuilder().setContext(context.wire), metadata);
  }

  /** Adds pairs to store with the payment, up to 16 in all. A retry must have the same. */
  public NamedPayment withMetadata(Map<String, String> pairs) {
    var all = new HashMap<>(metadata);
    all.putAll(Check.metadata(pairs));
    return new NamedPayment(wire.toBuilder(), all);
  }
}
