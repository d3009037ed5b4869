package farthing.client;

import farthing.edge.v1.RiskOuterClass;
import java.math.BigDecimal;

/**
 * A payment for an edge. Accounts are names or ids, and the amount is in the ledger's unit. Each
 * {@code with} method returns a copy.
 */
public final class NamedPayment {
  final RiskOuterClass.NamedPayment wire;

  private NamedPayment(RiskOuterClass.NamedPayment.Builder builder) {
    wire = builder.build();
  }

  public static NamedPayment of(String debit, String credit, BigDecimal amount) {
    return new NamedPayment(
        RiskOuterClass.NamedPayment.newBuilder()
            .setDebitAccount(Check.text(debit))
            .setCreditAccount(Check.text(credit))
            .setAmount(Amounts.format(amount)));
  }

  public NamedPayment withCode(int code) {
    return new NamedPayment(wire.toBuilder().setCode(Check.code(code)));
  }

  /** Sets the context for risk scoring. A retry may have another. */
  public NamedPayment withContext(RiskContext context) {
    return new NamedPayment(wire.toBuilder().setContext(context.wire));
  }
}
