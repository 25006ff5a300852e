package io.capstan.transport;

import io.grpc.HttpConnectProxiedSocketAddress;
import io.grpc.ProxyDetector;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The HTTP CONNECT proxy for connections to nodes, which places a process in a region of {@code kv
 * up --regions}. Unlike {@code https.proxyHost}, it leaves an application's other connections
 * alone. A channel factory keeps the proxy that was current when it was created.
 */
public final class HttpProxy {
  /** The system property with the proxy's {@code host:port}. */
  public static final String PROPERTY = "io.capstan.proxy";

  private static final ThreadLocal<String> SCOPED = new ThreadLocal<>();

  private HttpProxy() {}

  /** Creates a client whose channels use the given proxy, without affecting other clients. */
  public static <T> T using(String hostPort, Supplier<T> constructor) {
    SCOPED.set(hostPort);
    try {
      return constructor.get();
    } finally {
      SCOPED.remove();
    }
  }

  /** Returns the proxy, if any. Throws {@link IllegalArgumentException} if it is invalid. */
  static Optional<InetSocketAddress> current() {
    String text = Objects.requireNonNullElse(SCOPED.get(), System.getProperty(PROPERTY, ""));
    if (text.isEmpty()) {
      return Optional.empty();
    }
    int colon = text.lastIndexOf(':');
    int port = text.matches(".+:[0-9]{1,5}") ? Integer.parseInt(text.substring(colon + 1)) : 0;
    if (port > 0 && port <= 65_535) {
      var proxy = new InetSocketAddress(text.substring(0, colon), port);
      if (!proxy.isUnresolved()) {
        return Optional.of(proxy);
      }
    }
    throw new IllegalArgumentException(
        "-D%s=%s is not a known host and a port, such as 127.0.0.1:7800".formatted(PROPERTY, text));
  }

  /** Returns the detector that selects the current proxy, if there is one. */
  public static Optional<ProxyDetector> detector() {
    return current().map(HttpProxy::always);
  }

  private static ProxyDetector always(InetSocketAddress proxy) {
    return target ->
        HttpConnectProxiedSocketAddress.newBuilder()
            .setProxyAddress(proxy)
            .setTargetAddress((InetSocketAddress) target)
            .build();
  }
}
