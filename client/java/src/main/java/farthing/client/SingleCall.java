package farthing.client;

import com.google.protobuf.MessageLite;

/** A call that has a request to itself. */
class SingleCall<R, T> extends Call<R, T> {
  /** Roughly the memory of a call and its gRPC stream. */
  private static final int OVERHEAD_BYTES = 4096;

  private static final int MAX_BYTES = 4 << 20;

  private final Route route;
  private final Connection.Request<R> request;

  SingleCall(
      Route route,
      String method,
      MessageLite message,
      Connection.Reader<R> reader,
      Spec<R, T> spec) {
    super(
        route.loop,
        spec,
        Check.range("the size of the call in bytes", message.getSerializedSize(), MAX_BYTES)
            + OVERHEAD_BYTES);
    this.route = route;
    request =
        new Connection.Request<>(method, message.toByteArray(), reader)
            .withTraceparent(traceparent());
  }

  /** Returns the request for the next attempt. */
  Connection.Request<R> request() {
    return request;
  }

  @Override
  Failure delay() {
    return route.delay();
  }

  @Override
  final void attempt() {
    route.acquire(
        () -> {
          if (beginSending()) {
            route.send(request(), remainingNanos(), this::succeeded, this::failed);
          }
        },
        this::failed);
  }
}
