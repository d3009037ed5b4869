package farthing.client;

import farthing.v1.StreamsOuterClass;
import farthing.v1.StreamsOuterClass.StreamAction;
import java.math.BigDecimal;
import java.util.UUID;

/** A change of a payment stream, with its idempotency key. Rates are per second. */
public final class StreamChange {
  final StreamsOuterClass.StreamChange wire;

  private StreamChange(StreamsOuterClass.StreamChange.Builder builder) {
    wire = builder.build();
  }

  /** Funds and starts a stream. */
  public static StreamChange open(
      String key, String payer, String payee, BigDecimal amount, BigDecimal rate) {
    return new StreamChange(
        of(key, StreamAction.STREAM_ACTION_OPEN)
            .setPayer(Check.account(payer))
            .setPayee(Check.account(payee))
            .setAmount(Amounts.format(amount))
            .setRate(Amounts.format(rate)));
  }

  /** Adds funding, which covers arrears first. */
  public static StreamChange topUp(String key, UUID stream, BigDecimal amount) {
    return new StreamChange(
        of(key, StreamAction.STREAM_ACTION_TOP_UP)
            .setStreamId(stream.toString())
            .setAmount(Amounts.format(amount)));
  }

  public static StreamChange setRate(String key, UUID stream, BigDecimal rate) {
    return new StreamChange(
        of(key, StreamAction.STREAM_ACTION_SET_RATE)
            .setStreamId(stream.toString())
            .setRate(Amounts.format(rate)));
  }

  public static StreamChange pause(String key, UUID stream) {
    return new StreamChange(
        of(key, StreamAction.STREAM_ACTION_PAUSE).setStreamId(stream.toString()));
  }

  public static StreamChange resume(String key, UUID stream) {
    return new StreamChange(
        of(key, StreamAction.STREAM_ACTION_RESUME).setStreamId(stream.toString()));
  }

  /** Pays what is due. */
  public static StreamChange settle(String key, UUID stream) {
    return new StreamChange(
        of(key, StreamAction.STREAM_ACTION_SETTLE).setStreamId(stream.toString()));
  }

  /** Ends the stream, pays what is due and refunds the rest. */
  public static StreamChange close(String key, UUID stream) {
    return new StreamChange(
        of(key, StreamAction.STREAM_ACTION_CLOSE).setStreamId(stream.toString()));
  }

  public String key() {
    return wire.getKey();
  }

  private static StreamsOuterClass.StreamChange.Builder of(String key, StreamAction action) {
    return StreamsOuterClass.StreamChange.newBuilder().setKey(Check.text(key)).setAction(action);
  }
}
