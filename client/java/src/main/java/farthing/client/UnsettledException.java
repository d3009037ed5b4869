package farthing.client;

/**
 * A metered call's cost may not have been billed. Pass its settlement to {@link Client#settleCall}.
 * It is no {@link FarthingException}, so that it is never mistaken for a declined hold; its cause
 * is one.
 */
public final class UnsettledException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Settlement settlement;

  UnsettledException(Settlement settlement, RuntimeException cause) {
    super("unsettled: " + settlement + ": " + cause.getMessage(), cause);
    this.settlement = settlement;
  }

  public Settlement settlement() {
    return settlement;
  }
}
