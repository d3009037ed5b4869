package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import farthing.v1.BillingOuterClass;
import farthing.v1.BillingOuterClass.TransactionsReply;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MeterTest extends ServerFixture {
  private static final Meter METER = Meter.of("k", "wallet", "revenue", BigDecimal.ONE);
  private static final String VOIDED = "pending_transfer_already_voided";

  /** Gives every transaction of the next request a status. */
  private List<BillingOuterClass.Transaction> decideAll(String status) throws Exception {
    var exchange = server.next("CreateTransactionsStream");
    var sent = exchange.transactions().getTransactionsList();
    var reply = TransactionsReply.newBuilder();
    sent.forEach(transaction -> reply.addResultsBuilder().setStatus(status));
    exchange.replyOnStream(reply);
    return sent;
  }

  private BillingOuterClass.Transaction decide(String key, String status) throws Exception {
    var sent = decideAll(status).get(0);
    assertEquals(key, sent.getKey());
    return sent;
  }

  private static Future<Meter.Result<Object>> meter(
      Client client, Meter meter, Meter.Work<Object, Exception> work) {
    var task = new FutureTask<>(() -> client.meter(meter, work));
    new Thread(task).start();
    return task;
  }

  private static CompletableFuture<String> chargeTen(Meter.Call call) {
    call.charge(BigDecimal.TEN);
    return CompletableFuture.completedFuture("answer");
  }

  private static Throwable failure(Future<?> call) {
    return assertThrows(ExecutionException.class, call::get).getCause();
  }

  private static void assertUnsettled(Throwable error) {
    assertEquals(
        Settlement.of("k", BigDecimal.TEN),
        assertInstanceOf(UnsettledException.class, error).settlement());
    assertEquals(VOIDED, assertInstanceOf(FarthingException.class, error.getCause()).reason());
  }

  @Test
  void theLastValidChargeIsSettled() throws Exception {
    var result =
        meter(
            client,
            METER,
            call -> {
              call.charge(BigDecimal.ONE);
              call.charge(BigDecimal.TEN, Map.of("tokens", 12L));
              assertThrows(FarthingException.class, () -> call.charge(BigDecimal.ONE.negate()));
              for (var bad : List.of(Map.of("a b", 1L), Map.of("a", -1L), Map.of("a", 1L << 53))) {
                assertThrows(FarthingException.class, () -> call.charge(BigDecimal.ONE, bad));
              }
              return call;
            });
    var hold = decide("k", "ok");
    assertNotEquals(0, hold.getNonce());
    assertEquals(600, hold.getLegs(0).getTimeoutS());
    var cost = decide("k:cost", "ok");
    assertEquals(
        List.of(0L, "10", Map.of("tokens", 12L)),
        List.of(cost.getNonce(), cost.getLegs(0).getAmount(), cost.getQuantitiesMap()));
    var ended = (Meter.Call) result.get().value();
    assertThrows(FarthingException.class, () -> ended.charge(BigDecimal.ONE));
  }

  @Test
  void aKeyLeavesSpaceForItsSuffix() {
    assertThrows(
        FarthingException.class,
        () -> Meter.of("\u00e9".repeat(126), "wallet", "revenue", BigDecimal.ONE));
  }

  @Test
  void aFailedLookupStillMeansAlreadyMetered() throws Exception {
    var result = client.meterAsync(METER, MeterTest::chargeTen);
    decide("k", "key_conflict");
    server.next("FindPayments").refuse("PERMISSION_DENIED");
    assertTrue(
        assertInstanceOf(AlreadyMeteredException.class, failure(result)).payment().isEmpty());
  }

  @Test
  void anExpiredKeyIsRefusedEvenAfterAnUnknownOutcome() throws Exception {
    var result = client.meterAsync(METER, MeterTest::chargeTen);
    server.next("CreateTransactionsStream").lose();
    var reply = TransactionsReply.newBuilder();
    reply.addResultsBuilder().setStatus("refused").getRefusalBuilder().setReason("KEY_EXPIRED");
    server.next("CreateTransactionsStream").replyOnStream(reply);
    var error = assertInstanceOf(FarthingException.class, failure(result));
    assertEquals(FarthingException.Kind.REFUSED, error.kind());
    assertEquals("KEY_EXPIRED", error.reason());
  }

  @Test
  void interruptedWorkWithoutACostIsVoided() throws Exception {
    var result =
        meter(
            client,
            METER,
            call -> {
              Thread.currentThread().interrupt();
              return null;
            });
    decide("k", "ok");
    decide("k:void", "ok");
    assertInstanceOf(CancellationException.class, failure(result));
  }

  @Test
  void failedWorkKeepsItsErrorAndItsFailedSettlementIsHandled() throws Exception {
    var handled = new CompletableFuture<UnsettledException>();
    var own = new IOException();
    try (Client handling = server.client().onUnsettled(handled::complete).build()) {
      var result =
          handling.meterAsync(
              METER,
              call -> chargeTen(call).thenCompose(answer -> CompletableFuture.failedFuture(own)));
      decide("k", "ok");
      decide("k:cost", VOIDED);
      assertSame(own, failure(result));
      assertUnsettled(handled.get());
    }
  }

  @Test
  void anAbandonedCallDoesNotStartItsWork() throws Exception {
    var callbacks = new LinkedBlockingQueue<Runnable>();
    try (Client stepped = server.client().executor(callbacks::add).build()) {
      var started = new CompletableFuture<Void>();
      stepped
          .meterAsync(METER, call -> CompletableFuture.completedFuture(started.complete(null)))
          .cancel(true);
      decide("k", "ok");
      callbacks.take().run();
      assertFalse(started.isDone());
    }
  }

  @Test
  void anAbandonedCallReportsItsFailedSettlement() throws Exception {
    var handled = new CompletableFuture<UnsettledException>();
    var started = new CompletableFuture<Void>();
    try (Client handling = server.client().onUnsettled(handled::complete).build()) {
      var result =
          handling.meterAsync(
              METER, call -> chargeTen(call).thenApply(answer -> started.complete(null)));
      decide("k", "ok");
      started.get();
      result.cancel(true);
      decide("k:cost", VOIDED);
      assertUnsettled(handled.get());
    }
  }

  @Test
  void closeFinishesTheQueueAndReportsItsFailures() throws Exception {
    var result = client.meterAsync(METER.withBackground(), MeterTest::chargeTen);
    decide("k", "ok");
    assertEquals("answer", result.get().value());
    var closed = new FutureTask<>(client::close, null);
    new Thread(closed).start();
    decide("k:cost", VOIDED);
    assertUnsettled(failure(closed));
  }

  @Test
  void aFullQueueMakesTheCallerWait() throws Exception {
    var work = new CompletableFuture<Void>();
    var started = new CountDownLatch(Metering.MAX_BACKGROUND + 1);
    var results =
        Stream.generate(
                () ->
                    client.meterAsync(
                        METER.withBackground(),
                        call -> {
                          var charged = chargeTen(call).thenCompose(answer -> work);
                          started.countDown();
                          return charged;
                        }))
            .limit(Metering.MAX_BACKGROUND + 1)
            .toList();
    acceptAll(results.size());
    started.await();
    work.complete(null);
    assertFalse(results.stream().allMatch(CompletableFuture::isDone));
    acceptAll(results.size());
    results.forEach(CompletableFuture::join);
    client.flush().get();
  }

  private void acceptAll(int count) throws Exception {
    for (int left = count; left > 0; ) {
      left -= decideAll("ok").size();
    }
  }
}
