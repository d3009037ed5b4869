package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import farthing.client.FarthingException.Kind;
import farthing.v1.BillingOuterClass.AccountResults;
import farthing.v1.BillingOuterClass.OpenAccountsRequest;
import farthing.v1.LedgersOuterClass.LookupLedgersReply;
import farthing.v1.LedgersOuterClass.LookupLedgersRequest;
import java.math.BigDecimal;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class CurrenciesTest extends ServerFixture {
  private static final Ledger MICRO_DOLLARS = new Ledger(840, "USD", 6);
  private static final Ledger CENTS = new Ledger(841, "USD", 2);
  private static final Ledger EUROS = new Ledger(978, "EUR", 2);

  @Test
  void aCurrencyStandsForItsLedger() throws Exception {
    var ledger = client.ledgerOf("EUR");
    list(MICRO_DOLLARS, CENTS, EUROS);
    assertEquals(EUROS, ledger.get());

    var accounts =
        List.of(
            NewAccount.inCurrency("a", "USD").withOverdraftLimit(BigDecimal.ZERO),
            NewAccount.inCurrency("b", "EUR"),
            NewAccount.of("c", 7));
    var opened = client.withStaleReads().openAccounts(accounts);
    list(MICRO_DOLLARS, EUROS);
    assertOpens(List.of(840, 978, 7));
    opened.get();
  }

  /** Each case lists the ledgers again, so no miss is cached. */
  @Test
  void anUnclearCurrencyOpensNothing() throws Exception {
    assertRefused("USD", "\"USD\"; create one with createLedgers", new Ledger(1, "", 0));
    assertRefused("USD", "\"USD\"; the ledgers are 978 (EUR, scale 2)", EUROS);
    assertRefused("USD", "840 (USD, scale 6), 841 (USD, scale 2)", MICRO_DOLLARS, CENTS, EUROS);
    assertRefused("usd", "\"usd\"; the ledgers are 840 (USD, scale 6)", MICRO_DOLLARS);
    assertFails(Kind.INVALID, client.ledgerOf(""));
    assertThrows(FarthingException.class, () -> NewAccount.inCurrency("bank", ""));

    // A number needs no lookup, and this is the first request that opens anything.
    var opened = client.openAccounts(List.of(NewAccount.of("bank", 9)));
    assertOpens(List.of(9));
    opened.get();
  }

  @Test
  void anErrorListsABoundedNumberOfLedgers() {
    var many = new Currencies(Collections.nCopies(23, CENTS));
    var error = assertThrows(FarthingException.class, () -> many.ledgerOf("USD"));
    assertTrue(error.getMessage().endsWith(") and 3 more"), error.getMessage());
  }

  private void assertRefused(String currency, String ending, Ledger... ledgers) throws Exception {
    var call =
        client.openAccounts(List.of(NewAccount.of("a", 7), NewAccount.inCurrency("b", currency)));
    list(ledgers);
    String message = assertFails(Kind.INVALID, call).getMessage();
    assertTrue(message.endsWith(ending), message);
  }

  private void assertOpens(List<Integer> ledgers) throws Exception {
    var exchange = server.next("OpenAccounts");
    var sent = OpenAccountsRequest.parseFrom(exchange.body()).getAccountsList();
    assertEquals(ledgers, Decode.each(sent, account -> account.getLedger()));
    var results = AccountResults.newBuilder();
    sent.forEach(account -> results.addResultsBuilder().setStatus("ok"));
    exchange.reply(results);
  }

  /** Answers a linearizable listing with one page for each ledger. */
  private void list(Ledger... ledgers) throws Exception {
    String token = "";
    for (int i = 0; i < ledgers.length; i++) {
      var exchange = server.next("LookupLedgers");
      var request = LookupLedgersRequest.parseFrom(exchange.body());
      assertEquals(token, request.getPageToken());
      assertEquals(Reads.LINEARIZABLE, request.getConsistency());
      token = i == ledgers.length - 1 ? "" : Long.toString(ledgers[i].number());
      var page = LookupLedgersReply.newBuilder().setNextPageToken(token);
      page.addLedgersBuilder().setLedger(ledgers[i].wire());
      exchange.reply(page);
    }
  }
}
