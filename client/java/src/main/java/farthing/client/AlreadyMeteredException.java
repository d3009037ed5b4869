package farthing.client;

import java.util.Optional;

/** Another attempt has used a metered call's key, so the work did not run. */
public final class AlreadyMeteredException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient PaymentView payment;

  AlreadyMeteredException(String key, PaymentView payment, RuntimeException lookupFailure) {
    super("call " + key + " is already metered", lookupFailure);
    this.payment = payment;
  }

  /**
   * Returns what became of that attempt. It is empty if the caller cannot see the payment, or if
   * the lookup failed with this exception's cause.
   */
  public Optional<PaymentView> payment() {
    return Optional.ofNullable(payment);
  }
}
