package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import farthing.client.FarthingException.Kind;
import farthing.edge.v1.MeterOuterClass.MeterReply;
import farthing.edge.v1.MeterOuterClass.MeterRequest;
import farthing.v1.BillingOuterClass;
import farthing.v1.BillingOuterClass.TransactionsReply;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MeterRouteTest extends ServerFixture {
  private static final Meter METER = Meter.of("k", "wallet", "revenue", BigDecimal.ONE);

  /** A node that no test may connect to. */
  private final ServerSocket node = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));

  private final Client withoutNodes = withoutNodes(server.address());

  MeterRouteTest() throws IOException {}

  @AfterEach
  void nothingReachedTheNode() throws IOException {
    withoutNodes.close();
    try (node) {
      node.setSoTimeout(1);
      assertThrows(SocketTimeoutException.class, node::accept);
    }
  }

  private Client withoutNodes(String edge) {
    return Client.builder("127.0.0.1:" + node.getLocalPort())
        .timeout(ScriptedServer.PATIENCE)
        .meteringEdge(edge)
        .build();
  }

  private static CompletableFuture<?> chargeTen(Client client, Meter meter) {
    return client.meterAsync(
        meter, call -> CompletableFuture.runAsync(() -> call.charge(BigDecimal.TEN)));
  }

  private static MeterReply.Builder decided(String status, String ticket) {
    var reply = MeterReply.newBuilder().setTicket(ByteString.copyFromUtf8(ticket));
    reply.getResultBuilder().setStatus(status);
    return reply;
  }

  /** Checks the next request to the edge, and replies to it. */
  private BillingOuterClass.Transaction atEdge(String key, String ticket, MeterReply.Builder reply)
      throws Exception {
    var exchange = server.next("Transact");
    var request = MeterRequest.parseFrom(exchange.body());
    assertEquals(key, request.getTransaction().getKey());
    assertEquals(ticket, request.getTicket().toStringUtf8());
    exchange.reply(reply);
    return request.getTransaction();
  }

  private BillingOuterClass.Transaction atLedger() throws Exception {
    var exchange = server.next("CreateTransactionsStream");
    var reply = TransactionsReply.newBuilder();
    reply.addResultsBuilder().setStatus("ok");
    exchange.replyOnStream(reply);
    return exchange.transactions().getTransactions(0);
  }

  private void leaveToLedger(String key, String ticket) throws Exception {
    assertEquals(atEdge(key, ticket, MeterReply.newBuilder()), atLedger());
  }

  @Test
  void aCallDecidedAtTheEdgeNeedsNoNode() throws Exception {
    for (Meter meter : List.of(METER, METER.withBackground())) {
      var call = chargeTen(withoutNodes, meter);
      var lost = server.next("Transact");
      lost.lose();
      assertEquals(
          MeterRequest.parseFrom(lost.body()).getTransaction(),
          atEdge("k", "", decided("ok", "ticket")));
      atEdge("k:cost", "ticket", decided("ok", ""));
      call.get();
      withoutNodes.flush().get();
    }

    var failed =
        withoutNodes.meterAsync(METER, call -> CompletableFuture.failedFuture(new IOException()));
    atEdge("k", "", decided("ok", "ticket"));
    atEdge("k:void", "ticket", decided("ok", ""));
    assertInstanceOf(
        IOException.class, assertThrows(ExecutionException.class, failed::get).getCause());

    var declined = chargeTen(withoutNodes, METER);
    atEdge("k", "", decided("exceeds_credits", ""));
    assertFails(Kind.DECLINED, declined);
  }

  @Test
  void theEdgeLeavesACallToTheLedger() throws Exception {
    try (Client both = server.client().meteringEdge(server.address()).build()) {
      var call = chargeTen(both, METER);
      leaveToLedger("k", "");
      assertEquals("k:cost", atLedger().getKey());
      call.get();

      call = chargeTen(both, METER);
      atEdge("k", "", decided("ok", "ticket"));
      leaveToLedger("k:cost", "ticket");
      call.get();

      call = both.settleCall(Settlement.of("k", BigDecimal.TEN));
      leaveToLedger("k:cost", "");
      call.get();

      call = both.voidCall("k");
      leaveToLedger("k:void", "");
      call.get();
    }
  }

  @Test
  void aConflictAtTheEdgeCarriesItsPayment() throws Exception {
    var call = chargeTen(withoutNodes, METER);
    var reply = decided("key_conflict", "");
    reply.getPaymentBuilder().setStatus("held");
    atEdge("k", "", reply);
    var repeat =
        assertInstanceOf(
            AlreadyMeteredException.class,
            assertThrows(ExecutionException.class, call::get).getCause());
    assertEquals("held", repeat.payment().orElseThrow().status());
  }

  @Test
  void aRefusalAtTheEdgeIsInDoubtAfterALostAttempt() throws Exception {
    var reply = decided("refused", "");
    reply.getResultBuilder().getRefusalBuilder().setReason("PERMISSION_DENIED");
    var call = chargeTen(withoutNodes, METER);
    atEdge("k", "", reply);
    assertFails(Kind.REFUSED, call);

    call = chargeTen(withoutNodes, METER);
    server.next("Transact").lose();
    atEdge("k", "", reply);
    assertFails(Kind.UNKNOWN_OUTCOME, call);
  }

  @Test
  void anUnreachableEdgeGivesAnUnknownOutcome() throws Exception {
    try (var unused = new Socket()) {
      unused.bind(new InetSocketAddress("127.0.0.1", 0));
      try (Client cutOff = withoutNodes("127.0.0.1:" + unused.getLocalPort())) {
        assertFails(
            Kind.UNKNOWN_OUTCOME, chargeTen(cutOff.withTimeout(Duration.ofMillis(200)), METER));
      }
    }
  }

  @Test
  void aMeteringEdgeExcludesAnApiKey() {
    var builder = server.client().meteringEdge(server.address()).apiKey(API_KEY);
    assertEquals(Kind.INVALID, assertThrows(FarthingException.class, builder::build).kind());
  }
}
