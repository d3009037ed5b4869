package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.edge.v1.RiskOuterClass;
import java.util.List;
import java.util.Optional;

/**
 * The risk of one payment.
 *
 * @param action "allow", "review" or "deny"; empty without a score
 * @param error why there is no score
 */
public record Assessment(
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<Score> score,
    String action,
    String error) {

  /** The probability of fraud, from 0 to 1, with the model's advice and main reasons. */
  public record Score(double probability, String advice, List<Reason> reasons, String model) {

    static Score from(RiskOuterClass.Score wire) {
      return new Score(
          wire.getProbability(),
          adviceName(wire.getAdviceValue()),
          Decode.each(wire.getReasonsList(), Reason::from),
          wire.getModel());
    }
  }

  /** A feature's share of a score, from -100 to 100. Positive suggests fraud. */
  public record Reason(String feature, int percent) {

    static Reason from(RiskOuterClass.ScoreReason wire) {
      return new Reason(wire.getFeature(), wire.getPercent());
    }
  }

  private static String adviceName(int number) {
    return number == 0
        ? ""
        : Decode.name(RiskOuterClass.Advice.forNumber(number), "ADVICE_", number);
  }

  static Assessment from(RiskOuterClass.Assessment wire) {
    return new Assessment(
        wire.hasScore() ? Optional.of(Score.from(wire.getScore())) : Optional.empty(),
        adviceName(wire.getActionValue()),
        wire.getError());
  }
}
