package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import farthing.client.FarthingException.Kind;
import farthing.v1.BillingOuterClass.TransactionsReply;
import farthing.v1.BooksOuterClass.FindTransactionsRequest;
import farthing.v1.BooksOuterClass.FoundPayments;
import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PaymentsTest extends ServerFixture {
  private CompletableFuture<Optional<PaymentView>> lookUp(FoundPayments.Builder reply)
      throws Exception {
    var found = client.lookups().getPaymentByKey("k", "shop");
    var exchange = server.next("FindPayments");
    var request = FindTransactionsRequest.parseFrom(exchange.body());
    assertEquals(List.of("k", "shop"), List.of(request.getKey(), request.getClient()));
    exchange.reply(reply);
    return found;
  }

  @Test
  void aLookupReturnsOnePaymentOrNone() throws Exception {
    var reply = FoundPayments.newBuilder();
    assertEquals(Optional.empty(), lookUp(reply).get());

    String id = Ids.next().toString();
    var wire = reply.addPaymentsBuilder().setId(id);
    wire.addSharesBuilder().setAccountId(id).setAmount("0.70");
    wire.addTimelineBuilder().setKind("expired");
    PaymentView payment = lookUp(reply).get().orElseThrow();
    assertEquals(new BigDecimal("0.70"), payment.shares().get(0).amount());
    assertEquals(payment, new Gson().fromJson(new Gson().toJson(payment), PaymentView.class));

    reply.addPaymentsBuilder().setId(Ids.next().toString());
    assertTrue(assertFails(Kind.INVALID, lookUp(reply)).getMessage().contains(id));
  }

  @Test
  void aDeclineHasItsCause() throws Exception {
    var result =
        client.transact(Transaction.of("k", Leg.transfer("wallet", "revenue", BigDecimal.ONE)));
    var reply = TransactionsReply.newBuilder();
    reply.addResultsBuilder().setStatus("exceeds_credits").setCause("limit");
    server.next("CreateTransactionsStream").replyOnStream(reply);
    assertEquals("limit", assertFails(Kind.DECLINED, result).declineCause());
  }
}
