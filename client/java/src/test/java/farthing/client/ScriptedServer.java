package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.rpc.ErrorInfo;
import farthing.v1.AdminOuterClass.Role;
import farthing.v1.AdminOuterClass.StatusReply;
import farthing.v1.BillingOuterClass.TransactionsReply;
import farthing.v1.BillingOuterClass.TransactionsRequest;
import farthing.v1.PackedOuterClass.SubmitReply;
import farthing.v1.PackedOuterClass.SubmitRequest;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/** A node or edge on loopback. It passes probes, and leaves every other response to the test. */
final class ScriptedServer implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofMinutes(3);

  record Exchange(ServerCall<byte[], byte[]> call, Metadata headers, byte[] body) {
    String header(String name) {
      return headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
    }

    void reply(MessageLite.Builder message) {
      call.sendHeaders(new Metadata());
      call.sendMessage(message.build().toByteArray());
      call.close(Status.OK, new Metadata());
    }

    TransactionsRequest transactions() throws IOException {
      return TransactionsRequest.parseFrom(body);
    }

    void replyOnStream(TransactionsReply.Builder reply) throws IOException {
      call.sendMessage(
          reply.setRequestNumber(transactions().getRequestNumber()).build().toByteArray());
    }

    void results(int... statuses) {
      ByteBuffer bytes = PackedItem.littleEndian(new byte[16 * statuses.length]);
      for (int i = 0; i < statuses.length; i++) {
        bytes.putInt(16 * i + 8, statuses[i]);
      }
      reply(SubmitReply.newBuilder().addResults(ByteString.copyFrom(bytes)));
    }

    void refuse(String reason) {
      var info = ErrorInfo.newBuilder().setDomain("farthing").setReason(reason).build();
      var error =
          StatusProto.toStatusException(
              com.google.rpc.Status.newBuilder()
                  .setCode(Status.Code.FAILED_PRECONDITION.value())
                  .addDetails(Any.pack(info))
                  .build());
      call.close(error.getStatus(), error.getTrailers());
    }

    void lose() {
      call.close(Status.UNAVAILABLE, new Metadata());
    }

    int count() throws IOException {
      return SubmitRequest.parseFrom(body).getSections(0).getCount();
    }
  }

  private final BlockingQueue<Exchange> requests = new LinkedBlockingQueue<>();
  private final Server server;

  /** Handles the opening of a stream. */
  volatile Consumer<Exchange> onStream = ScriptedServer::accept;

  ScriptedServer() {
    var registry =
        new HandlerRegistry() {
          @Override
          public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
            return ServerMethodDefinition.create(
                Connection.method(name), ScriptedServer.this::listen);
          }
        };
    try {
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
              .fallbackHandlerRegistry(registry)
              .build()
              .start();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  private ServerCall.Listener<byte[]> listen(ServerCall<byte[], byte[]> call, Metadata headers) {
    if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
      call.request(2);
    } else {
      onStream.accept(new Exchange(call, headers, new byte[0]));
    }
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] body) {
        var exchange = new Exchange(call, headers, body);
        if ("Status".equals(call.getMethodDescriptor().getBareMethodName())) {
          exchange.reply(
              StatusReply.newBuilder()
                  .setClusterId(new UUID(0, 1).toString())
                  .setRole(Role.ROLE_LEADER)
                  .setLeaderId(1));
        } else {
          requests.add(exchange);
        }
      }
    };
  }

  static void accept(Exchange opening) {
    opening.call.sendHeaders(new Metadata());
    opening.call.request(Integer.MAX_VALUE);
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  Client.Builder client() {
    return Client.builder(address()).timeout(PATIENCE);
  }

  Exchange next(String method) throws InterruptedException {
    Exchange exchange = requests.take();
    assertEquals(method, exchange.call.getMethodDescriptor().getBareMethodName());
    return exchange;
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
