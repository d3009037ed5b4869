package farthing.client;

import farthing.edge.v1.RiskOuterClass.PaymentContext;

/**
 * Where a payment comes from. Each field has at most 256 bytes, and edges store only hashes. Each
 * {@code with} method returns a copy.
 */
public final class RiskContext {
  final PaymentContext wire;

  private RiskContext(PaymentContext.Builder builder) {
    wire = builder.build();
  }

  public static RiskContext empty() {
    return new RiskContext(PaymentContext.newBuilder());
  }

  /** Sets a stable device id or fingerprint. */
  public RiskContext withDeviceId(String value) {
    return new RiskContext(wire.toBuilder().setDeviceId(Check.text(value)));
  }

  /** Sets an IP prefix or AS number. */
  public RiskContext withNetwork(String value) {
    return new RiskContext(wire.toBuilder().setNetwork(Check.text(value)));
  }

  /** Sets a country, such as "DE". */
  public RiskContext withCountry(String value) {
    return new RiskContext(wire.toBuilder().setCountry(Check.text(value)));
  }

  /** Sets a channel, such as "app" or "web". */
  public RiskContext withChannel(String value) {
    return new RiskContext(wire.toBuilder().setChannel(Check.text(value)));
  }
}
