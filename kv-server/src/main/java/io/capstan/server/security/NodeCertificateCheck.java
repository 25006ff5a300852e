package io.capstan.server.security;

import io.capstan.server.config.ServerConfig;
import io.capstan.transport.CertificateChains;
import io.capstan.transport.CertificateChains.Usage;
import io.capstan.transport.CertificateNames;
import io.capstan.transport.CertificateStore;
import io.capstan.transport.Credentials;
import io.capstan.transport.IdentityPatterns;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;

/** A node's check that its peers and clients will accept its own certificate. Immutable. */
final class NodeCertificateCheck {
  /** A kind of defect. */
  enum Defect {
    REVOKED,
    CHAIN,
    SERVER_USAGE,
    CLIENT_USAGE,
    KEY,
    IDENTITY,
    HOST
  }

  /** The size of P-384. Netty's native TLS engine does not accept signatures on larger curves. */
  private static final int CURVE_BITS_MAX = 384;

  private final ServerConfig config;
  private final CertificateStore store;

  NodeCertificateCheck(ServerConfig config, CertificateStore store) {
    this.config = config;
    this.store = store;
  }

  /** Returns a description of each defect. */
  Map<Defect, String> defects(Credentials credentials) {
    Map<Defect, String> defects = new EnumMap<>(Defect.class);
    for (Defect defect : Defect.values()) {
      find(defect, credentials).ifPresent(text -> defects.put(defect, text));
    }
    return defects;
  }

  /**
   * Returns true if the node cannot work with the defect. A node without peers needs neither a node
   * identity nor clientAuth. A chain that the node's own CAs do not cover works if the others trust
   * different CAs, so it stops only a new node.
   */
  boolean preventsStartup(Defect defect, boolean hasData) {
    boolean hasPeers =
        config.cluster().initialNodes().size() > 1
            || !config.cluster().joinSeeds().isEmpty()
            || config.cluster().discovery().isPresent();
    return switch (defect) {
      case REVOKED -> true;
      case SERVER_USAGE, CLIENT_USAGE, IDENTITY -> hasPeers;
      case CHAIN, KEY -> hasPeers && !hasData;
      case HOST -> false;
    };
  }

  private Optional<String> find(Defect defect, Credentials credentials) {
    X509Certificate leaf = credentials.path().get(0);
    return switch (defect) {
      case REVOKED -> store.revocation(credentials.presented()).map(text -> text + "; replace it");
      case CHAIN -> credentials.chainProblem();
      case SERVER_USAGE -> usage(credentials, Usage.SERVER);
      case CLIENT_USAGE -> usage(credentials, Usage.CLIENT);
      case KEY -> curve(leaf);
      case IDENTITY -> identity(CertificateNames.of(leaf));
      case HOST -> host(CertificateNames.of(leaf));
    };
  }

  private static Optional<String> usage(Credentials credentials, Usage usage) {
    X509Certificate leaf = credentials.path().get(0);
    if (credentials.authorities().contains(leaf)) {
      return Optional.empty(); // The JDK ignores the usages of a directly trusted certificate.
    }
    return CertificateChains.usageProblem(leaf, usage)
        .map(text ->
            text
                + "; nodes connect to each other, so reissue it with digitalSignature,"
                + " serverAuth and clientAuth");
  }

  private static Optional<String> curve(X509Certificate leaf) {
    return leaf.getPublicKey() instanceof ECPublicKey key
            && key.getParams().getOrder().bitLength() > CURVE_BITS_MAX
        ? Optional.of("nodes and kv do not accept P-521 keys; use an RSA, P-256 or P-384 key")
        : Optional.empty();
  }

  private Optional<String> identity(CertificateNames names) {
    IdentityPatterns nodes = config.security().nodes();
    return nodes.match(names)
        ? Optional.empty()
        : Optional.of(
            "the certificate has %s, but tls-node-identity is %s".formatted(names, nodes)
                + "; on every node, set tls-node-identity to names that only nodes have");
  }

  private Optional<String> host(CertificateNames names) {
    String host = config.listen().advertisedHost();
    return names.cover(host)
        ? Optional.empty()
        : Optional.of(
            "the certificate has %s, but the node advertises %s".formatted(names, host)
                + ", so clients will reject it; add that subject alternative name, or change"
                + " advertise");
  }
}
