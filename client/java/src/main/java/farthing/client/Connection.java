package farthing.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A gRPC channel to one node or edge. It runs on the {@link Loop}. */
final class Connection {
  private static final int MAX_RESPONSE_BYTES = 64 << 20;
  private static final Metadata.Key<String> CLUSTER_ID =
      Metadata.Key.of("farthing-cluster-id", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> IN_DOUBT =
      Metadata.Key.of("farthing-in-doubt", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> API_KEY =
      Metadata.Key.of("farthing-api-key", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> TRACEPARENT =
      Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);

  /** Parses a response, and throws if it does not match the request. */
  interface Reader<R> {
    R read(byte[] response) throws InvalidProtocolBufferException;
  }

  /** An encoded request. Every attempt sends the same bytes. */
  record Request<R>(
      String method, byte[] body, Reader<R> reader, boolean inDoubt, String traceparent)
      implements Route.Message<R> {
    Request(String method, byte[] body, Reader<R> reader) {
      this(method, body, reader, false, "");
    }

    /** Makes an edge repeat a refusal if an earlier request arrives late. */
    Request<R> withDoubt() {
      return new Request<>(method, body, reader, true, traceparent);
    }

    Request<R> withTraceparent(String value) {
      return new Request<>(method, body, reader, inDoubt, value);
    }

    @Override
    public void sendOn(
        Connection connection,
        String clusterId,
        History history,
        long timeoutNanos,
        Consumer<R> succeeded,
        Consumer<Failure> failed) {
      connection.send(this, clusterId, history, timeoutNanos, succeeded, failed);
    }
  }

  final Address address;
  private final Loop loop;
  private final Identity identity;
  private final ManagedChannel channel;
  private TransactionStream transactions;

  /** How long connecting took, which is at least two round trips. */
  long handshakeNanos;

  private Connection(Loop loop, Identity identity, Address address, String serverName) {
    this.loop = loop;
    this.address = address;
    this.identity = identity;
    identity.checkDestination(address);
    channel =
        Grpc.newChannelBuilderForAddress(address.host(), address.port(), identity.credentials())
            .overrideAuthority(serverName)
            .proxyDetector(target -> null)
            .disableRetry()
            .maxInboundMessageSize(MAX_RESPONSE_BYTES)
            .executor(loop)
            .build();
    loop.connections.add(this);
  }

  /** Waits for the handshake to end. If it failed, the first request reports why. */
  static void open(
      Loop loop,
      Identity identity,
      Address address,
      String serverName,
      long timeoutNanos,
      Consumer<Connection> opened,
      Consumer<Failure> failed) {
    if (loop.closed()) {
      loop.execute(() -> failed.accept(Failure.CLOSED));
      return;
    }
    Connection connection;
    try {
      connection = new Connection(loop, identity, address, serverName);
    } catch (RuntimeException | LinkageError error) {
      // Conflicting versions of gRPC or Netty end here, and must not look like a silent node.
      loop.execute(() -> failed.accept(Failure.unreachable(address + ": " + error)));
      return;
    }
    long start = System.nanoTime();
    connection.channel.getState(true);
    Future<?> timer =
        loop.after(
            timeoutNanos,
            () -> {
              connection.close();
              failed.accept(Failure.unreachable(address + ": timed out while connecting"));
            });
    Runnable ended =
        () -> {
          if (timer.cancel(false)) {
            connection.handshakeNanos = System.nanoTime() - start;
            opened.accept(connection);
          }
        };
    connection.channel.notifyWhenStateChanged(
        ConnectivityState.IDLE,
        () -> connection.channel.notifyWhenStateChanged(ConnectivityState.CONNECTING, ended));
  }

  static MethodDescriptor<byte[], byte[]> method(String name) {
    var bytes =
        new MethodDescriptor.Marshaller<byte[]>() {
          @Override
          public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
          }

          @Override
          public byte[] parse(InputStream stream) {
            try {
              return stream.readAllBytes();
            } catch (IOException error) {
              throw new UncheckedIOException(error);
            }
          }
        };
    return MethodDescriptor.newBuilder(bytes, bytes)
        .setType(
            name.equals(TransactionStream.METHOD)
                ? MethodDescriptor.MethodType.BIDI_STREAMING
                : MethodDescriptor.MethodType.UNARY)
        .setFullMethodName(name)
        .build();
  }

  /** Makes one attempt. The cluster id is empty if unknown. */
  <R> void send(
      Request<R> request,
      String clusterId,
      History history,
      long timeoutNanos,
      Consumer<R> succeeded,
      Consumer<Failure> failed) {
    var tracer = new SendTracer();
    var options =
        CallOptions.DEFAULT
            .withDeadlineAfter(Math.min(timeoutNanos, Timeouts.attemptNanos), TimeUnit.NANOSECONDS)
            .withStreamTracerFactory(tracer);
    Metadata headers = headers(clusterId, history);
    if (!request.traceparent.isEmpty()) {
      headers.put(TRACEPARENT, request.traceparent);
    }
    if (request.inDoubt) {
      headers.put(IN_DOUBT, "1");
    }
    var call = channel.newCall(method(request.method), options);
    call.start(
        new ClientCall.Listener<>() {
          private byte[] response;

          @Override
          public void onHeaders(Metadata received) {
            history.advance(received);
          }

          @Override
          public void onMessage(byte[] message) {
            response = message;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (!status.isOk()) {
              failed.accept(
                  tracer.sent
                      ? failedAfterSending(status, trailers, timeoutNanos)
                      : failedToSend(status, timeoutNanos));
              return;
            }
            R reply;
            try {
              reply = request.reader.read(Objects.requireNonNull(response, "no message"));
            } catch (InvalidProtocolBufferException | RuntimeException | LinkageError error) {
              failed.accept(Failure.malformed(error));
              return;
            }
            succeeded.accept(reply);
          }
        },
        headers);
    call.request(2);
    call.sendMessage(request.body);
    call.halfClose();
  }

  /** Returns the stream of transactions, which is opened at first use and again after it ends. */
  TransactionStream transactions(String clusterId, History history) {
    if (transactions == null || transactions.ended()) {
      var call = channel.newCall(method(TransactionStream.METHOD), CallOptions.DEFAULT);
      transactions = new TransactionStream(loop, this, history, call);
      call.start(transactions, headers(clusterId, history));
    }
    return transactions;
  }

  private Metadata headers(String clusterId, History history) {
    var headers = new Metadata();
    if (!clusterId.isEmpty()) {
      headers.put(CLUSTER_ID, clusterId);
    }
    history.addTo(headers);
    if (!identity.apiKey.isEmpty()) {
      headers.put(API_KEY, identity.apiKey);
    }
    return headers;
  }

  /** Lets requests in flight finish, because ending them would put them in doubt. */
  void retire() {
    channel.shutdown();
    loop.after(Timeouts.attemptNanos, this::close);
  }

  void close() {
    channel.shutdownNow();
    loop.connections.remove(this);
  }

  private Failure failedAfterSending(Status status, Metadata trailers, long timeoutNanos) {
    Failure failure = Failure.from(describe(status), status, trailers);
    return failure.reason().isEmpty() && callerTimedOut(status, timeoutNanos)
        ? Failure.TIMED_OUT.with(Failure.Effect.DOUBT)
        : failure;
  }

  private Failure failedToSend(Status status, long timeoutNanos) {
    return callerTimedOut(status, timeoutNanos) ? Failure.TIMED_OUT : unreachable(status);
  }

  /** Explains why a request was not sent. */
  Failure unreachable(Status status) {
    boolean accepted =
        causes(status)
            .noneMatch(
                it ->
                    it instanceof ConnectException
                        || it instanceof UnknownHostException
                        || it instanceof NoRouteToHostException);
    String hint =
        identity.plaintext() && accepted
            ? " (the server may require a certificate: set an identity)"
            : "";
    return Failure.unreachable(describe(status) + hint);
  }

  /** A short deadline is no evidence against the connection. */
  private static boolean callerTimedOut(Status status, long timeoutNanos) {
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED
        && timeoutNanos < Timeouts.attemptNanos;
  }

  String describe(Status status) {
    return address
        + ": "
        + causes(status)
            .reduce((outer, inner) -> inner)
            .map(Throwable::toString)
            .orElse(Objects.toString(status.getDescription(), status.getCode().name()));
  }

  private static Stream<Throwable> causes(Status status) {
    return Stream.iterate(status.getCause(), Objects::nonNull, Throwable::getCause);
  }

  /** A request that never had a stream on a transport was certainly not sent. */
  private static final class SendTracer extends ClientStreamTracer.Factory {
    volatile boolean sent;

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(Attributes transport, Metadata headers) {
          sent = true;
        }
      };
    }
  }
}
