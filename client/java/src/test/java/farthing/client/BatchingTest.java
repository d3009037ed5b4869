package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import farthing.client.FarthingException.Kind;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class BatchingTest extends ServerFixture {
  /** Makes later calls queue until the returned request has its response. */
  private ScriptedServer.Exchange occupy() throws Exception {
    ScriptedServer.Exchange last = null;
    for (int i = 0; i < Batcher.MAX_SMALL_IN_FLIGHT; i++) {
      send(client);
      last = server.next("Submit");
    }
    return last;
  }

  @Test
  void queuedCallsShareARequestWithoutThoseThatExpired() throws Exception {
    var held = occupy();
    var first = send(client);
    assertFails(Kind.DEADLINE, send(client.withTimeout(Duration.ofMillis(1))));
    var second = send(client);
    held.results(0);
    var shared = server.next("Submit");
    assertEquals(2, shared.count());
    shared.results(54, 999);
    assertEquals("exceeds_credits", first.get().get(0).status());
    assertEquals(new Outcome(false, "unknown_999", "", 0, 0), second.get().get(0));
  }

  @Test
  void aRefusedRequestIsResentCallByCall() throws Exception {
    var held = occupy();
    var allowed = send(client);
    var forbidden = client.createTransfers(List.of(transfer(), transfer()));
    held.results(0);
    for (int i = 0; i < 3; i++) {
      var request = server.next("Submit");
      if (request.count() == 1) {
        request.results(0);
      } else {
        request.refuse("PERMISSION_DENIED");
      }
    }
    assertTrue(allowed.get().get(0).ok());
    assertEquals("PERMISSION_DENIED", assertFails(Kind.REFUSED, forbidden).reason());
  }

  @Test
  void closingPutsOnlySentCallsInDoubt() throws Exception {
    var sent = client.createAccounts(List.of(Account.of(Ids.next(), 1)));
    server.next("Submit");
    occupy();
    var queued = send(client);
    client.close();
    assertFails(Kind.UNKNOWN_OUTCOME, sent);
    assertFails(Kind.CLOSED, queued);
    assertFails(Kind.CLOSED, send(client));
  }

  @Test
  void aFullQueueRefusesCallsUntilItDrains() throws Exception {
    try (Client small = server.client().queueBytes(1).build()) {
      for (int i = 0; i < 2; i++) {
        var admitted = send(small);
        assertFails(Kind.OVERLOADED, send(small));
        server.next("Submit").results(0);
        assertTrue(admitted.get().get(0).ok());
      }
    }
  }

  @Test
  void aSharedRequestPrefersASampledTrace() throws Exception {
    String prefix = "00-" + "a".repeat(32) + "-" + "b".repeat(16);
    var held = occupy();
    for (String flags : List.of("-00", "-01", "-00", "-01\r\n")) {
      send(client.withTraceparent(prefix + flags));
    }
    held.results(0);
    var shared = server.next("Submit");
    assertEquals(prefix + "-01", shared.header("traceparent"));
    shared.results(0, 0, 0, 0);
    send(client);
    assertNull(server.next("Submit").header("traceparent"));
  }
}
