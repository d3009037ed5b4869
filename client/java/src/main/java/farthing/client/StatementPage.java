package farthing.client;

import farthing.v1.LifecycleOuterClass;
import java.math.BigDecimal;
import java.util.List;

/** Some rows of a statement, and the summary that all its pages share. */
public record StatementPage(Summary summary, List<BalanceChange> rows) {

  /** The posted amounts of the whole period. */
  public record Summary(
      BigDecimal openingBalance,
      BigDecimal debits,
      BigDecimal credits,
      BigDecimal closingBalance,
      String currency) {

    static Summary from(LifecycleOuterClass.StatementSummary wire) {
      return new Summary(
          Decode.amount(wire.getOpeningBalance(), wire.getScale()),
          Decode.amount(wire.getDebits(), wire.getScale()),
          Decode.amount(wire.getCredits(), wire.getScale()),
          Decode.amount(wire.getClosingBalance(), wire.getScale()),
          wire.getCurrency());
    }
  }

  static StatementPage from(LifecycleOuterClass.StatementPage wire) {
    return new StatementPage(
        Summary.from(wire.getSummary()), Decode.each(wire.getRowsList(), BalanceChange::from));
  }
}
