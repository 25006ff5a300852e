package io.capstan.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The resolution of an address, which follows {@link HttpProxy} and the JVM's proxy settings as
 * gRPC does.
 *
 * @param target unresolved if there is a proxy
 * @param proxy the HTTP proxy to connect through, if any
 */
public record HostLookup(InetSocketAddress target, Optional<InetSocketAddress> proxy) {
  /** One thread per lookup in progress, so that a slow name does not delay the others. */
  private static final Executor THREADS =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          1,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Threads.daemon("capstan-lookup"));

  /** Resolves {@code host:port} without blocking. Fails with UNAVAILABLE for an unknown host. */
  public static CompletableFuture<HostLookup> of(String hostPort) {
    return CompletableFuture.supplyAsync(() -> find(hostPort), THREADS);
  }

  private static HostLookup find(String hostPort) {
    int colon = hostPort.lastIndexOf(':');
    var target =
        InetSocketAddress.createUnresolved(
            hostPort.substring(0, colon), Integer.parseInt(hostPort.substring(colon + 1)));
    Optional<InetSocketAddress> own = HttpProxy.current();
    if (own.isPresent()) {
      return new HostLookup(target, own);
    }
    Optional<InetSocketAddress> proxy = HttpProxy.selected(hostPort).map(HostLookup::resolve);
    return new HostLookup(proxy.isPresent() ? target : resolve(target), proxy);
  }

  private static InetSocketAddress resolve(InetSocketAddress name) {
    var resolved = new InetSocketAddress(name.getHostString(), name.getPort());
    if (resolved.isUnresolved()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "unknown host " + name.getHostString());
    }
    return resolved;
  }
}
