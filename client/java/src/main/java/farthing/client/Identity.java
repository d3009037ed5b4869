package farthing.client;

import farthing.client.FarthingException.Kind;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** The TLS credentials and API key of a client, whose principal never changes. */
final class Identity {
  private static final Pattern KEY = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END");

  /** Supplies the text of ca.pem, certificate.pem and key.pem. */
  interface Source {
    String read(String file) throws IOException;
  }

  /** Empty if there is none. */
  final String apiKey;

  private final Source source;
  private final String origin;
  private List<String> loaded = List.of();
  private List<String> principal;
  private ChannelCredentials credentials = InsecureChannelCredentials.create();

  /** {@code source} is null for plaintext, and {@code origin} names it in messages. */
  Identity(Source source, String origin, String apiKey) {
    this.source = source;
    this.origin = origin;
    this.apiKey = apiKey;
    try {
      reload();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException error) {
      throw new FarthingException(
          Kind.IDENTITY,
          "",
          "unusable %s: %s; `farthing cert client NAME` creates one".formatted(origin, error));
    }
  }

  boolean plaintext() {
    return source == null;
  }

  void checkDestination(Address address) {
    Check.that(
        apiKey.isEmpty() || !plaintext() || Address.isLoopback(address.host()),
        "an API key needs TLS except on loopback: set an identity");
  }

  ChannelCredentials credentials() {
    try {
      reload();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException error) {
      // The files may be in the middle of a rotation.
      System.getLogger(Client.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "keeping the previous certificate of {0}: {1}",
              origin,
              error);
    }
    return credentials;
  }

  private void reload() throws IOException, GeneralSecurityException {
    if (plaintext()) {
      return;
    }
    String ca = source.read("ca.pem");
    String certificate = source.read("certificate.pem");
    String key = source.read("key.pem");
    if (loaded.equals(List.of(ca, certificate, key))) {
      return;
    }

    Certificate[] chain = certificates("certificate.pem", certificate);
    List<String> named = principal((X509Certificate) chain[0]);
    if (principal != null && !principal.equals(named)) {
      // Idempotency keys belong to a principal, so a retry as another would pay again.
      throw new GeneralSecurityException(
          "the new certificate is for "
              + named
              + ", expected "
              + principal
              + "; build a new client to use it");
    }
    KeyStore own = emptyStore();
    own.setKeyEntry("client", privateKey(key, chain[0].getPublicKey()), new char[0], chain);
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(own, new char[0]);

    credentials =
        TlsChannelCredentials.newBuilder()
            .trustManager(trust(ca))
            .keyManager(keys.getKeyManagers())
            .build();
    loaded = List.of(ca, certificate, key);
    principal = named;
  }

  private static List<String> principal(X509Certificate certificate)
      throws GeneralSecurityException {
    return Stream.ofNullable(certificate.getSubjectAlternativeNames())
        .flatMap(Collection::stream)
        .map(name -> name.get(1).toString())
        .filter(name -> name.startsWith("spiffe://"))
        .toList();
  }

  static TrustManager[] trust(String ca) throws IOException, GeneralSecurityException {
    KeyStore roots = emptyStore();
    for (Certificate root : certificates("ca.pem", ca)) {
      roots.setCertificateEntry("ca" + roots.size(), root);
    }
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(roots);
    return trust.getTrustManagers();
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    // It stays in memory, so the slow key derivation of PKCS #12 would protect nothing.
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  private static Certificate[] certificates(String file, String pem)
      throws GeneralSecurityException {
    var input = new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8));
    var found = CertificateFactory.getInstance("X.509").generateCertificates(input);
    if (found.isEmpty()) {
      throw new GeneralSecurityException(file + " contains no certificate");
    }
    return found.toArray(Certificate[]::new);
  }

  private static PrivateKey privateKey(String pem, PublicKey certified)
      throws GeneralSecurityException {
    Matcher block = KEY.matcher(pem);
    if (!block.find()) {
      throw new GeneralSecurityException(
          "key.pem contains no PKCS #8 key; convert it with `openssl pkcs8 -topk8 -nocrypt`");
    }
    String algorithm = certified.getAlgorithm();
    var encoded = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(block.group(1)));
    PrivateKey key = KeyFactory.getInstance(algorithm).generatePrivate(encoded);

    var signature =
        Signature.getInstance(
            Map.of("EC", "SHA256withECDSA", "RSA", "SHA256withRSA")
                .getOrDefault(algorithm, algorithm));
    signature.initSign(key);
    signature.update((byte) 0);
    byte[] signed = signature.sign();
    signature.initVerify(certified);
    signature.update((byte) 0);
    if (!signature.verify(signed)) {
      throw new GeneralSecurityException("key.pem does not match certificate.pem");
    }
    return key;
  }
}
