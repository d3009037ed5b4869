package farthing.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import farthing.v1.BillingOuterClass;
import farthing.v1.BillingOuterClass.TransactionResults;
import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JsonTest {
  private static final String ID = Ids.next().toString();
  private final Gson gson = new Gson();

  private <T> T roundTrip(T value, Class<T> type) {
    T copy = gson.fromJson(gson.toJson(value), type);
    assertEquals(value, copy);
    return copy;
  }

  private static TransactionResult result(BillingOuterClass.TransactionResult.Builder wire) {
    return TransactionResult.from(TransactionResults.newBuilder().addResults(wire).build()).get(0);
  }

  @Test
  void aResultKeepsEveryDigitAndItsBalances() {
    var wire =
        BillingOuterClass.TransactionResult.newBuilder()
            .setStatus("ok")
            .addTransferIds(ID)
            .setTimestamp(Long.MAX_VALUE);
    wire.addBalancesBuilder().setAccountId(ID).setBalance("12345678901234567890.10");
    var copy = roundTrip(result(wire), TransactionResult.class);
    assertEquals(new BigDecimal("12345678901234567890.10"), copy.balances().get(0).balance());
    roundTrip(result(wire.setFailedLeg(0)), TransactionResult.class);
  }

  @Test
  void aRefusalKeepsItsReason() {
    var wire = BillingOuterClass.TransactionResult.newBuilder().setStatus("refused");
    wire.getRefusalBuilder().setReason("PERMISSION_DENIED");
    var copy = gson.fromJson(gson.toJson(result(wire)), TransactionResult.class);
    assertEquals("PERMISSION_DENIED", copy.refusal().orElseThrow().reason());
  }

  @Test
  void eventsKeepTheirViews() {
    var wire = BillingOuterClass.BillingEvent.newBuilder();
    var account = wire.getAccountCreatedBuilder().setState("frozen").putMetadata("plan", "pro");
    account.getAccountBuilder().setId(ID).setCreditsPosted(Units.ALL.toString()).addFlagsValue(2);
    assertEquals(
        "frozen", roundTrip(Event.from(wire.build()), Event.class).account().orElseThrow().state());
    var transfer = wire.getTransferCreatedBuilder().setScale(2);
    transfer.getTransferBuilder().setId(ID).setAmount("12.5").setTimeoutS(7).addFlagsValue(2);
    transfer.getHoldBuilder().setPayeeControls(true).setPostedAmount("1");
    assertTrue(
        roundTrip(Event.from(wire.build()), Event.class).transfer().orElseThrow().payeeControls());
  }

  @Test
  void gsonAcceptsEveryOtherResult() {
    for (Class<?> type :
        List.of(
            AccountResult.class,
            Assessment.class,
            FraudReport.class,
            KeyedReceipt.class,
            Outcome.class,
            Payout.class,
            PayoutView.class,
            StatementPage.class,
            StreamResult.class,
            Total.class,
            WalletView.class)) {
      assertDoesNotThrow(() -> gson.getAdapter(type));
    }
    assertTrue(gson.toJson(PaymentFlow.SETTLED).contains("exists"));
  }

  @Test
  void anApplicationKeepsItsOwnOptionalAdapter() {
    JsonSerializer<Optional<?>> own = (value, type, context) -> new JsonPrimitive("own");
    Gson custom = new GsonBuilder().registerTypeAdapter(Optional.class, own).create();
    var json = custom.toJsonTree(new FraudReport(Optional.empty(), false)).getAsJsonObject();
    assertEquals("own", json.get("transferId").getAsString());
  }
}
