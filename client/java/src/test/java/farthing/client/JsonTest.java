package farthing.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import farthing.v1.BillingOuterClass;
import farthing.v1.BillingOuterClass.TransactionResults;
import farthing.v1.BooksOuterClass;
import farthing.v1.StreamsOuterClass;
import farthing.v1.WalletsOuterClass;
import java.math.BigDecimal;
import java.time.Instant;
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
  void eachMovementKeepsItsDetails() {
    var wire = BillingOuterClass.TransactionResult.newBuilder().setStatus("ok");
    var draw = wire.addMovementsBuilder().setTransferId(ID).setSpender("agent").getDrawBuilder();
    draw.addGrantsBuilder().setGrantId(ID).setAmount("0.10");
    wire.addMovementsBuilder().setTransferId(Ids.next().toString()).setSuspended(true);
    var copy = roundTrip(result(wire), TransactionResult.class);
    Movement charge = copy.movements().get(0);
    assertEquals(
        List.of(new GrantPart(Ids.parse(ID), new BigDecimal("0.10"))), copy.grants(charge));
    assertEquals(List.of("agent", ""), copy.movements().stream().map(copy::spender).toList());
    assertEquals(List.of(false, true), copy.movements().stream().map(copy::suspended).toList());
  }

  @Test
  void aTransactionKeepsItsLegsAndDecline() {
    var wire = BooksOuterClass.TransactionView.newBuilder().setId(ID).putMetadata("order", "17");
    var leg =
        wire.addLegsBuilder()
            .setTransactionId(ID)
            .setPayoutId(ID)
            .setUsedAt(1_000_000_007)
            .putQuantities("tokens", 12);
    leg.getTransferBuilder().setId(ID);
    leg.getDrawBuilder().addGrantsBuilder().setGrantId(ID).setAmount("1");
    wire.getDeclineBuilder().setTransactionId(ID).getExceededLimitBuilder().setPeriod("day");
    var copy = roundTrip(TransactionView.from(wire.build()), TransactionView.class);
    assertEquals(
        List.of(new GrantPart(Ids.parse(ID), BigDecimal.ONE)), copy.legs().get(0).grants());
    assertEquals(Optional.of(Instant.ofEpochSecond(1, 7)), copy.legs().get(0).usedAt());
  }

  @Test
  void aUsagePageKeepsAbsentAndZeroBalancesApart() {
    var wire = BooksOuterClass.UsagePage.newBuilder().setOpeningBalance("0.00");
    wire.addRowsBuilder()
        .setDebits("-12345678901234567890.10")
        .putQuantities("tokens", "-12345678901234567890");
    var copy = roundTrip(UsagePage.from(wire.build()), UsagePage.class);
    assertEquals(Optional.of(new BigDecimal("0.00")), copy.openingBalance());
    assertEquals(Optional.empty(), copy.rows().get(0).balance());
    assertEquals(new BigDecimal("-12345678901234567890.10"), copy.rows().get(0).debits());
    assertNotEquals(copy, UsagePage.from(wire.clearOpeningBalance().build()));
  }

  @Test
  void aWalletKeepsItsOptions() {
    var income = Ids.next();
    var wire = WalletsOuterClass.WalletView.newBuilder().setAccountId(ID);
    wire.addGrantsBuilder().setId(ID).setRemainderToId(income.toString()).addPayees("revenue:");
    wire.getAlertBuilder().setIsLow(true);
    var copy = roundTrip(WalletView.from(wire.build()), WalletView.class);
    assertEquals(Optional.of(income), copy.remainderToId(copy.grants().get(0)));
    assertEquals(List.of("revenue:"), copy.grants().get(0).payees());
    assertTrue(copy.alert().orElseThrow().isLow());
  }

  @Test
  void aStreamResultKeepsItsLimit() {
    var wire = StreamsOuterClass.StreamResult.newBuilder().setStatus("exceeds_credits");
    wire.getExceededLimitBuilder().setPeriod("day");
    var copy =
        roundTrip(
            StreamResult.from(StreamsOuterClass.StreamResults.newBuilder().addResults(wire).build())
                .get(0),
            StreamResult.class);
    assertEquals("day", copy.exceededLimit().orElseThrow().period());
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
    var account =
        wire.getAccountCreatedBuilder()
            .setState("frozen")
            .setLabel("Rail fees")
            .putMetadata("plan", "pro");
    account.getAccountBuilder().setId(ID).setCreditsPosted(Units.ALL.toString()).addFlagsValue(2);
    var view = roundTrip(Event.from(wire.build()), Event.class).account().orElseThrow();
    assertEquals(List.of("frozen", "Rail fees"), List.of(view.state(), view.label()));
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
            FoundTransactions.class,
            FraudReport.class,
            JournalLine.class,
            KeyedReceipt.class,
            LiabilityRow.class,
            Outcome.class,
            Payout.class,
            PayoutDetails.class,
            PayoutView.class,
            PeriodRow.class,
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
