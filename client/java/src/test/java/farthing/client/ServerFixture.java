package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import farthing.client.FarthingException.Kind;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** Gives each test a scripted server and a client of it. */
@Timeout(180)
abstract class ServerFixture {
  static {
    Timeouts.connectNanos = ScriptedServer.PATIENCE.toNanos();
    Timeouts.probeNanos = ScriptedServer.PATIENCE.toNanos();
    Timeouts.attemptNanos = ScriptedServer.PATIENCE.toNanos();
    Timeouts.refusalLookupNanos = ScriptedServer.PATIENCE.toNanos();
  }

  static final String API_KEY = "fk_" + "a".repeat(16) + "_" + "b".repeat(64);

  final ScriptedServer server = new ScriptedServer();
  final Client client = server.client().build();

  @AfterEach
  void close() {
    client.close();
    server.close();
  }

  static Transfer transfer() {
    return Transfer.of(Ids.next(), Ids.next(), Ids.next(), Units.ofMinor(1), 1);
  }

  static CompletableFuture<List<Outcome>> send(Client client) {
    return client.createTransfers(List.of(transfer()));
  }

  static FarthingException assertFails(Kind kind, CompletableFuture<?> call) {
    var error =
        assertInstanceOf(
            FarthingException.class, assertThrows(ExecutionException.class, call::get).getCause());
    assertEquals(kind, error.kind(), error.getMessage());
    return error;
  }
}
