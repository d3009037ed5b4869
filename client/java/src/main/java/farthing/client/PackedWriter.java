package farthing.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import farthing.v1.Accounts.CreateAccountStatus;
import farthing.v1.Common.Comparison;
import farthing.v1.PackedOuterClass.Section;
import farthing.v1.PackedOuterClass.SectionKind;
import farthing.v1.PackedOuterClass.SubmitReply;
import farthing.v1.PackedOuterClass.SubmitRequest;
import farthing.v1.TransfersOuterClass.CreateTransferStatus;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/** Creates accounts or transfers through the Packed service, and interprets resent chains. */
final class PackedWriter {
  private static final int RESULT_BYTES = 16;
  private static final long CLOCK_SLACK_MILLIS = 1000;
  private static final String DIFFERENT = "COMPARISON_DIFFERENT_";

  private record Result(long timestamp, int status, int comparison, int ageMillis, long logIndex) {
    boolean alreadyApplied() {
      return comparison == Comparison.COMPARISON_ALREADY_APPLIED_VALUE;
    }

    String difference() {
      return comparison < Comparison.COMPARISON_DIFFERENT_ID_VALUE
          ? ""
          : Decode.name(Comparison.forNumber(comparison), DIFFERENT, comparison);
    }
  }

  private final Batcher<Result> batcher;
  private final IntFunction<String> statusName;

  private PackedWriter(Route route, SectionKind kind, IntFunction<String> statusName) {
    this.statusName = statusName;
    batcher =
        new Batcher<>(
            route, (data, traceparent) -> encode(kind, data).withTraceparent(traceparent));
  }

  static PackedWriter accounts(Route route) {
    return new PackedWriter(
        route,
        SectionKind.SECTION_KIND_ACCOUNTS,
        n -> Decode.name(CreateAccountStatus.forNumber(n), "CREATE_ACCOUNT_STATUS_", n));
  }

  static PackedWriter transfers(Route route) {
    return new PackedWriter(
        route,
        SectionKind.SECTION_KIND_TRANSFERS,
        n -> Decode.name(CreateTransferStatus.forNumber(n), "CREATE_TRANSFER_STATUS_", n));
  }

  <T extends PackedItem<T>> CompletableFuture<List<Outcome>> create(
      List<T> given, Options options) {
    List<T> items = Check.items(given, Check.MAX_ITEMS);
    int count = items.size();
    ByteBuffer data = ByteBuffer.allocate(count * PackedItem.BYTES);
    // An open chain would link to the next caller's item, and the imported mode covers a whole
    // request.
    boolean alone = count > 0 && items.get(count - 1).linked();
    for (T item : items) {
      data.put(item.bytes.array());
      alone |= item.imported();
    }
    long start = System.nanoTime();
    return batcher.submit(
        new Batcher.Part(data.array(), count, count, alone),
        new Call.Spec<>(
            options,
            () -> Decode.each(items, T::id),
            (results, doubt) -> outcomes(items, results, doubt, start)));
  }

  private <T extends PackedItem<T>> List<Outcome> outcomes(
      List<T> items, List<Result> results, boolean doubt, long start) {
    long maxAgeMillis =
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start) + CLOCK_SLACK_MILLIS;
    var outcomes = new Outcome[items.size()];
    int first = 0;
    for (int i = 0; i < outcomes.length; i++) {
      T item = items.get(i);
      Result result = results.get(i);
      Result head = results.get(first);
      if (result.status == 0) {
        outcomes[i] = new Outcome(true, "created", "", result.timestamp, result.logIndex);
      } else if (doubt && head.alreadyApplied() && head.ageMillis <= maxAgeMillis) {
        // A lost attempt of this call applied the chain.
        long timestamp = item.imported() ? item.timestamp() : head.timestamp + i - first;
        outcomes[i] = new Outcome(true, "created", "", timestamp, result.logIndex);
      } else {
        String status = statusName.apply(result.status);
        boolean uncompared = status.equals("exists") && result.comparison == 0;
        boolean chained = item.linked() || i > first;
        if (doubt && uncompared && chained) {
          throw new UnknownOutcomeException(
              "the node could not compare a resent chain; look up its items",
              Decode.each(items, T::id));
        }
        boolean ok = result.alreadyApplied() || (uncompared && !chained);
        outcomes[i] =
            new Outcome(ok, status, result.difference(), result.timestamp, result.logIndex);
      }
      if (!item.linked()) {
        first = i + 1;
      }
    }
    return List.of(outcomes);
  }

  private static Connection.Request<List<Result>> encode(SectionKind kind, byte[] data) {
    var section =
        Section.newBuilder()
            .setKind(kind)
            .setCount(data.length / PackedItem.BYTES)
            .setItems(ByteString.copyFrom(data));
    byte[] body = SubmitRequest.newBuilder().addSections(section).build().toByteArray();
    return new Connection.Request<>("farthing.v1.Packed/Submit", body, PackedWriter::decode);
  }

  private static List<Result> decode(byte[] response) throws InvalidProtocolBufferException {
    SubmitReply reply = SubmitReply.parseFrom(response);
    ByteBuffer bytes =
        PackedItem.littleEndian(Decode.exactly(1, reply.getResultsList()).get(0).toByteArray());
    List<Result> results = new ArrayList<>(bytes.remaining() / RESULT_BYTES);
    while (bytes.hasRemaining()) {
      long timestamp = bytes.getLong();
      int status = bytes.getInt();
      int resend = bytes.getInt();
      results.add(new Result(timestamp, status, resend & 0xff, resend >>> 8, reply.getLogIndex()));
    }
    return results;
  }
}
