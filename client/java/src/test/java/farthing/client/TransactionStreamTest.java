package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import farthing.client.FarthingException.Kind;
import farthing.client.ScriptedServer.Exchange;
import farthing.v1.BillingOuterClass.TransactionsReply;
import farthing.v1.Common.Refusal;
import io.grpc.Metadata;
import io.grpc.Status;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class TransactionStreamTest extends ServerFixture {
  private static CompletableFuture<TransactionResult> pay(Client client) {
    return client.transact(Transaction.of("k", Leg.transfer("wallet", "revenue", BigDecimal.ONE)));
  }

  private Exchange next() throws Exception {
    return server.next("CreateTransactionsStream");
  }

  private static TransactionsReply.Builder ok() {
    var reply = TransactionsReply.newBuilder();
    reply.addResultsBuilder().setStatus("ok");
    return reply;
  }

  private static TransactionsReply.Builder refusal(String reason) {
    return TransactionsReply.newBuilder().setRefusal(Refusal.newBuilder().setReason(reason));
  }

  /** Completes one call, and returns its request. */
  private Exchange roundTrip(Client client) throws Exception {
    var call = pay(client);
    var request = next();
    request.replyOnStream(ok());
    call.get();
    return request;
  }

  @Test
  void repliesComeInAnyOrder() throws Exception {
    var first = pay(client);
    var firstRequest = next();
    var second = pay(client);
    next().replyOnStream(ok().setLogIndex(2));
    assertEquals(2, second.get().logIndex());
    firstRequest.replyOnStream(ok().setLogIndex(1));
    assertEquals(1, first.get().logIndex());
  }

  @Test
  void oneStreamOutlastsItsFirstDemandForReplies() throws Exception {
    var stream = roundTrip(client).call();
    for (int i = 0; i < TransactionStream.REPLIES_PER_DEMAND; i++) {
      assertSame(stream, roundTrip(client).call());
    }
  }

  @Test
  void aRefusalLeavesTheStreamOpen() throws Exception {
    var call = pay(client);
    var first = next();
    var overloaded = refusal("OVERLOADED");
    overloaded.getRefusalBuilder().setRetryAfterMs(200);
    long start = System.nanoTime();
    first.replyOnStream(overloaded);
    var second = next();
    assertTrue(System.nanoTime() - start >= Duration.ofMillis(200).toNanos());
    second.replyOnStream(refusal("PERMISSION_DENIED"));
    assertEquals("PERMISSION_DENIED", assertFails(Kind.REFUSED, call).reason());
    assertSame(first.call(), roundTrip(client).call());
  }

  @Test
  void aStreamThatEndsPutsItsRequestInDoubt() throws Exception {
    List<Consumer<Exchange>> endings =
        List.of(
            Exchange::lose,
            it -> it.call().close(Status.OK, new Metadata()),
            it -> it.refuse("UNAUTHENTICATED"));
    for (var ending : endings) {
      var call = pay(client);
      var first = next();
      ending.accept(first);
      var second = next();
      assertEquals(
          first.transactions().getTransactionsList(), second.transactions().getTransactionsList());
      second.replyOnStream(refusal("PERMISSION_DENIED"));
      assertFails(Kind.UNKNOWN_OUTCOME, call);
    }
  }

  @Test
  void aStreamThatEndsWhileIdleLeavesNoDoubt() throws Exception {
    roundTrip(client).lose();
    // This response follows the end of the stream on the connection.
    var barrier = send(client);
    server.next("Submit").results(0);
    barrier.get();
    var call = pay(client);
    next().replyOnStream(refusal("PERMISSION_DENIED"));
    assertFails(Kind.REFUSED, call);
  }

  @Test
  void anOlderNodeRefusesTheStreamWithoutDoubt() {
    server.onStream = opening -> opening.refuse("UNSUPPORTED");
    assertEquals("UNSUPPORTED", assertFails(Kind.REFUSED, pay(client)).reason());
  }

  @Test
  void aMalformedReplyIsAnUnknownOutcome() throws Exception {
    var call = pay(client);
    next().call().sendMessage(new byte[] {-1});
    assertFails(Kind.UNKNOWN_OUTCOME, call);
    roundTrip(client);
  }

  @Test
  void closingPutsARequestInFlightInDoubt() throws Exception {
    var call = pay(client);
    next();
    client.close();
    assertFails(Kind.UNKNOWN_OUTCOME, call);
  }

  @Test
  void aTimeoutLeavesTheStreamOpen() throws Exception {
    roundTrip(client);
    var call = pay(client.withTimeout(Duration.ofSeconds(1)));
    var late = next();
    int deadlineMillis = late.transactions().getDeadlineMs();
    assertTrue(deadlineMillis > 0 && deadlineMillis <= 1000);
    assertFails(Kind.UNKNOWN_OUTCOME, call);
    late.replyOnStream(refusal("DEADLINE"));
    assertSame(late.call(), roundTrip(client).call());
  }

  @Test
  void aSilentStreamIsReplacedAlthoughProbesPass() throws Exception {
    roundTrip(client);
    var reopened = new CountDownLatch(1);
    server.onStream =
        opening -> {
          ScriptedServer.accept(opening);
          reopened.countDown();
        };
    Timeouts.attemptNanos = Duration.ofSeconds(1).toNanos();
    try {
      while (reopened.getCount() > 0) {
        pay(client.withTimeout(Duration.ofMillis(200))).exceptionally(error -> null).get();
      }
    } finally {
      Timeouts.attemptNanos = ScriptedServer.PATIENCE.toNanos();
    }
  }

  @Test
  void aTraceBelongsToItsRequestAndAPositionToTheNextStream() throws Exception {
    String trace = "00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01";
    try (Client keyed = server.client().apiKey(API_KEY).build()) {
      var traced = roundTrip(keyed.withTraceparent(trace));
      assertEquals(trace, traced.transactions().getTraceparent());
      assertNull(traced.header("traceparent"));
      assertEquals(API_KEY, traced.header("farthing-api-key"));
      pay(keyed);
      var plain = next();
      assertEquals("", plain.transactions().getTraceparent());
      plain.replyOnStream(refusal("NOT_LEADER").setHistoryPosition("7"));
      var resent = next();
      assertNotSame(plain.call(), resent.call());
      assertEquals("7", resent.header("farthing-last-seen"));
    }
  }
}
