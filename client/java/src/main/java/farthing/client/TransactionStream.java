package farthing.client;

import com.google.protobuf.InvalidProtocolBufferException;
import farthing.v1.BillingOuterClass.TransactionsReply;
import farthing.v1.BillingOuterClass.TransactionsRequest;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * One gRPC stream of numbered requests, whose replies come in any order. It runs on the {@link
 * Loop}.
 */
final class TransactionStream extends ClientCall.Listener<byte[]> {
  static final String METHOD = "farthing.v1.Billing/CreateTransactionsStream";

  /** Asking gRPC for each reply separately would wake its thread each time. */
  static final int REPLIES_PER_DEMAND = 256;

  /** {@code transactions} is an encoded {@code TransactionsRequest} without its other fields. */
  record Request(byte[] transactions, String traceparent)
      implements Route.Message<List<TransactionResult>> {
    @Override
    public void sendOn(
        Connection connection,
        String clusterId,
        History history,
        long timeoutNanos,
        Consumer<List<TransactionResult>> succeeded,
        Consumer<Failure> failed) {
      connection.transactions(clusterId, history).send(this, timeoutNanos, succeeded, failed);
    }
  }

  private final Loop loop;
  private final Connection connection;
  private final History history;
  private final ClientCall<byte[], byte[]> call;

  /** Requests wait here for flow control, because gRPC would keep them after they time out. */
  private final Queue<Attempt> unwritten = new ArrayDeque<>();

  private final Map<Long, Attempt> inFlight = new HashMap<>();
  private long lastNumber;

  /** Set from a request's timeout until the next reply. */
  private Future<?> silenceTimer;

  private boolean accepted;
  private boolean ended;

  TransactionStream(
      Loop loop, Connection connection, History history, ClientCall<byte[], byte[]> call) {
    this.loop = loop;
    this.connection = connection;
    this.history = history;
    this.call = call;
  }

  boolean ended() {
    return ended;
  }

  private void send(
      Request request,
      long timeoutNanos,
      Consumer<List<TransactionResult>> succeeded,
      Consumer<Failure> failed) {
    unwritten.add(new Attempt(request, timeoutNanos, succeeded, failed));
    onReady();
  }

  @Override
  public void onReady() {
    while (!unwritten.isEmpty() && call.isReady()) {
      Attempt attempt = unwritten.remove();
      if (lastNumber % REPLIES_PER_DEMAND == 0) {
        call.request(REPLIES_PER_DEMAND);
      }
      attempt.number = ++lastNumber;
      inFlight.put(attempt.number, attempt);
      call.sendMessage(attempt.encode());
    }
  }

  @Override
  public void onHeaders(Metadata headers) {
    accepted = true;
    history.advance(headers);
  }

  @Override
  public void onMessage(byte[] message) {
    stopSilenceTimer();
    TransactionsReply reply;
    try {
      reply = TransactionsReply.parseFrom(message);
    } catch (InvalidProtocolBufferException | LinkageError error) {
      cancel(Failure.malformed(error));
      return;
    }
    history.advance(reply.getHistoryPosition());
    Attempt attempt = inFlight.remove(reply.getRequestNumber());
    if (attempt != null) {
      attempt.complete(reply);
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    String message = status.isOk() ? describe("the stream ended") : connection.describe(status);
    // Once the node has accepted the stream, its status says nothing about any one request.
    Failure failure =
        accepted || status.isOk() ? Failure.lost(message) : Failure.from(message, status, trailers);
    end(failure, failure.has(Failure.Effect.DOUBT) ? connection.unreachable(status) : failure);
  }

  private void cancel(Failure failure) {
    call.cancel(failure.message(), null);
    end(failure, Failure.unreachable(failure.message()));
  }

  private void end(Failure ofInFlight, Failure ofUnwritten) {
    ended = true;
    stopSilenceTimer();
    inFlight.values().forEach(attempt -> attempt.fail(ofInFlight));
    inFlight.clear();
    unwritten.forEach(attempt -> attempt.fail(ofUnwritten));
    unwritten.clear();
  }

  private void stopSilenceTimer() {
    if (silenceTimer != null) {
      silenceTimer.cancel(false);
      silenceTimer = null;
    }
  }

  private String describe(String problem) {
    return connection.address + ": " + problem;
  }

  private final class Attempt {
    private final Request request;
    private final long timeoutNanos;
    private final Consumer<List<TransactionResult>> succeeded;
    private final Consumer<Failure> failed;
    private final long deadline;
    private final Future<?> timer;

    /** 0 until the request is written. */
    private long number;

    Attempt(
        Request request,
        long timeoutNanos,
        Consumer<List<TransactionResult>> succeeded,
        Consumer<Failure> failed) {
      this.request = request;
      this.timeoutNanos = Math.min(timeoutNanos, Timeouts.attemptNanos);
      this.succeeded = succeeded;
      this.failed = failed;
      deadline = System.nanoTime() + this.timeoutNanos;
      timer = loop.after(this.timeoutNanos, this::timeOut);
    }

    /** Protobuf merges concatenated messages, so the transactions are encoded only once. */
    byte[] encode() {
      // The node would read 0 as its default deadline.
      long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime()));
      byte[] fields =
          TransactionsRequest.newBuilder()
              .setRequestNumber(number)
              .setDeadlineMs((int) millis)
              .setTraceparent(request.traceparent)
              .build()
              .toByteArray();
      int offset = request.transactions.length;
      byte[] message = Arrays.copyOf(request.transactions, offset + fields.length);
      System.arraycopy(fields, 0, message, offset, fields.length);
      return message;
    }

    void complete(TransactionsReply reply) {
      if (reply.hasRefusal()) {
        fail(Failure.from(describe(reply.getRefusal().getMessage()), reply.getRefusal()));
        return;
      }
      List<TransactionResult> results;
      try {
        results = TransactionResult.from(reply.getResultsList(), reply.getLogIndex());
      } catch (RuntimeException | LinkageError error) {
        fail(Failure.malformed(error));
        return;
      }
      timer.cancel(false);
      succeeded.accept(results);
    }

    void fail(Failure failure) {
      timer.cancel(false);
      failed.accept(failure);
    }

    private void timeOut() {
      unwritten.remove(this);
      boolean written = inFlight.remove(number) != null;
      String message = describe("timed out without a response");
      // A short deadline is no evidence against the connection.
      long graceNanos = Timeouts.attemptNanos - timeoutNanos;
      Failure failure = graceNanos > 0 ? Failure.TIMED_OUT : Failure.unreachable(message);
      if (graceNanos > 0 && silenceTimer == null) {
        // A probe can pass while this stream is dead, for example behind a proxy.
        silenceTimer = loop.after(graceNanos, () -> cancel(Failure.lost(message)));
      }
      failed.accept(written ? failure.with(Failure.Effect.DOUBT) : failure);
    }
  }
}
