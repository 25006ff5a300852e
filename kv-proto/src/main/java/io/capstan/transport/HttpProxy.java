package io.capstan.transport;

import io.grpc.HttpConnectProxiedSocketAddress;
import io.grpc.ProxyDetector;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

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

  /**
   * Describes the JVM property that sends connections to {@code host:port} through a proxy, and the
   * way around it. Returns empty if there is none, or if this class's own proxy replaces it.
   */
  public static Optional<String> jvmSettingFor(String hostPort) {
    return Stream.of("https.proxyHost", "proxyHost", "socksProxyHost")
        .filter(name -> !System.getProperty(name, "").isEmpty())
        .findFirst()
        .filter(
            name -> System.getProperty(PROPERTY, "").isEmpty() && selected(hostPort).isPresent())
        .map(name ->
            "-D%s=%s, unless %s lists the nodes"
                .formatted(
                    name,
                    System.getProperty(name),
                    name.startsWith("socks") ? "socksNonProxyHosts" : "http.nonProxyHosts"));
  }

  /** Returns the proxy that the JVM selects for {@code host:port}, and that gRPC therefore uses. */
  static Optional<InetSocketAddress> selected(String hostPort) {
    ProxySelector proxies = ProxySelector.getDefault();
    return proxies != null
            && SystemNameResolverProvider.isUriHost(hostPort)
            && proxies.select(URI.create("https://" + hostPort)).get(0).address()
                instanceof InetSocketAddress proxy
        ? Optional.of(proxy)
        : Optional.empty();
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
