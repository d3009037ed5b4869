package farthing.client;

import farthing.v1.BillingOuterClass;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;

/** Checks gRPC and protobuf when a client is built, where a failure can name its cause. */
final class Libraries {
  private Libraries() {}

  static synchronized void prepare() {
    try {
      // Several gRPC jars have service files of the same name, and jar-with-dependencies keeps one.
      var resolvers = NameResolverRegistry.getDefaultRegistry();
      if (resolvers.getProviderForScheme("dns") == null) {
        resolvers.register(
            (NameResolverProvider) create("io.grpc.internal.DnsNameResolverProvider"));
      }
      var balancers = LoadBalancerRegistry.getDefaultRegistry();
      if (balancers.getProvider("pick_first") == null) {
        balancers.register(
            (LoadBalancerProvider) create("io.grpc.internal.PickFirstLoadBalancerProvider"));
      }
      // These use methods that an old protobuf runtime lacks.
      BillingOuterClass.Transaction.newBuilder()
          .addLegs(BillingOuterClass.Leg.newBuilder())
          .putMetadata("", "")
          .build()
          .toByteArray();
    } catch (ReflectiveOperationException | LinkageError error) {
      throw new IllegalStateException(
          "Farthing needs complete jars of gRPC 1.62.2 and protobuf-java 3.25.1 or later: " + error,
          error);
    }
  }

  private static Object create(String name) throws ReflectiveOperationException {
    return Class.forName(name).getConstructor().newInstance();
  }
}
