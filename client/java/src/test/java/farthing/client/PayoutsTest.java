package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import farthing.client.FarthingException.Kind;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PayoutsTest extends ServerFixture {
  private static final NewPayout.Party PARTY =
      new NewPayout.Party("Shop", "DE89370400440532013000");
  private static final NewPayout PAYOUT = NewPayout.of("shop", BigDecimal.TEN, "EUR", PARTY, PARTY);
  private final BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
  private final HttpServer gateway;
  private final Payouts payouts;

  PayoutsTest() throws IOException {
    gateway = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    gateway.createContext("/", requests::add);
    gateway.start();
    payouts =
        Payouts.of("http://127.0.0.1:" + gateway.getAddress().getPort(), API_KEY)
            .withTimeout(ScriptedServer.PATIENCE);
  }

  @AfterEach
  void stop() {
    payouts.close();
    gateway.stop(0);
  }

  /** Returns the request's key and body. */
  private String respond(int status, String code) throws Exception {
    try (HttpExchange exchange = requests.take()) {
      String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      exchange.getResponseHeaders().add("Location", "/moved");
      exchange.sendResponseHeaders(status, 0);
      exchange
          .getResponseBody()
          .write(new Gson().toJson(Map.of("code", code)).getBytes(StandardCharsets.UTF_8));
      return exchange.getRequestHeaders().getFirst("Idempotency-Key") + body;
    }
  }

  @Test
  void aRetryIsUnchangedAndKeepsItsDoubt() throws Exception {
    for (int status : List.of(201, 429, 502)) {
      var call = payouts.create("order", PAYOUT);
      assertEquals(respond(status, ""), respond(403, "permission_denied"));
      assertFails(Kind.UNKNOWN_OUTCOME, call);
    }
  }

  @Test
  void aDeclineEndsTheDoubt() throws Exception {
    var call = payouts.create("order", PAYOUT);
    respond(504, "unknown_outcome");
    respond(409, "key_conflict");
    assertInstanceOf(KeyConflictException.class, assertFails(Kind.DECLINED, call));
  }

  @Test
  void aRedirectIsNotFollowed() throws Exception {
    var call = payouts.create("order", PAYOUT);
    respond(307, "");
    assertFails(Kind.UNKNOWN_OUTCOME, call);
    assertTrue(requests.isEmpty());
  }

  @Test
  void closingPutsOnlySentCallsInDoubt() throws Exception {
    var calls = Stream.generate(() -> payouts.create("order", PAYOUT)).limit(100).toList();
    requests.take();
    payouts.close();
    assertFails(Kind.UNKNOWN_OUTCOME, calls.get(0));
    assertFails(Kind.CLOSED, calls.get(99));
  }

  @Test
  void aKeyThatAHeaderWouldAlterIsInvalid() {
    for (String key : List.of("", " order", "a\r\nb", "\u00e9")) {
      assertFails(Kind.INVALID, payouts.create(key, PAYOUT));
    }
  }
}
