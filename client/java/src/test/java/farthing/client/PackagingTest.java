package farthing.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import farthing.v1.BillingOuterClass.IdentifyReply;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PackagingTest extends ServerFixture {
  /** Runs in a class loader of its own, where gRPC looks for its providers again. */
  public static final class Application {
    public static CompletableFuture<String> identify(String address) {
      Timeouts.attemptNanos = TimeUnit.MINUTES.toNanos(3);
      Client client = Client.builder(address).timeout(Duration.ofMinutes(3)).build();
      return client.identify().whenComplete((principal, error) -> client.close());
    }
  }

  /** As in a jar-with-dependencies, the service files of grpc-core are lost. */
  private static CompletableFuture<?> run(String address, String missingClass) throws Exception {
    List<URL> path = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      path.add(Path.of(entry).toUri().toURL());
    }
    var loader =
        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          public Enumeration<URL> findResources(String name) throws IOException {
            List<URL> found = Collections.list(super.findResources(name));
            found.removeIf(url -> url.getPath().contains("grpc-core"));
            return Collections.enumeration(found);
          }

          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            if (name.equals(missingClass)) {
              throw new ClassNotFoundException(name);
            }
            return super.findClass(name);
          }
        };
    return (CompletableFuture<?>)
        loader
            .loadClass(Application.class.getName())
            .getMethod("identify", String.class)
            .invoke(null, address);
  }

  @Test
  void worksWithoutMergedServiceFiles() throws Exception {
    var call = run(server.address(), "");
    server.next("Identify").reply(IdentifyReply.newBuilder().setPrincipal("client/shop"));
    assertEquals("client/shop", call.get());
  }

  @Test
  void anOldProtobufRuntimeIsNamed() {
    var error =
        assertThrows(
            InvocationTargetException.class,
            () -> run(server.address(), "com.google.protobuf.MapFieldReflectionAccessor"));
    assertTrue(
        error.getCause().getMessage().contains("protobuf-java 3.25.1"),
        error.getCause().toString());
  }
}
