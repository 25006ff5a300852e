package io.capstan.transport;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A name resolver for host names that gRPC's DNS resolver rejects because they are not valid in
 * URIs, such as container names with underscores. It uses the system resolver through {@code
 * InetAddress}. gRPC resolves a name again when a connection breaks, or after a delay if the lookup
 * failed.
 */
public final class SystemNameResolverProvider extends NameResolverProvider {
  static final String SCHEME = "capstan-host";

  static {
    NameResolverRegistry.getDefaultRegistry().register(new SystemNameResolverProvider());
  }

  private SystemNameResolverProvider() {}

  /** Returns the gRPC target for {@code host:port}, escaping brackets, which URI paths forbid. */
  public static String target(String hostPort) {
    try {
      return new URI(isUriHost(hostPort) ? "dns" : SCHEME, "", "/" + hostPort, null).toString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("\"" + hostPort + "\" is not host:port", e);
    }
  }

  static boolean isUriHost(String hostPort) {
    try {
      return new URI("//" + hostPort).getHost() != null;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  @Override
  public String getScheme() {
    return SCHEME;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  /** Ranks below gRPC's DNS resolver, which stays the default for targets without a scheme. */
  @Override
  protected int priority() {
    return 0;
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    return SCHEME.equals(target.getScheme())
        ? new Lookup(target.getPath().substring(1), args)
        : null;
  }

  /** Resolves one host. Confined to gRPC's synchronization context, except for the lookup. */
  private static final class Lookup extends NameResolver {
    private final String hostPort;
    private final Args args;
    private final Executor blocking;
    private @Nullable Listener2 listener;
    private boolean busy;

    Lookup(String hostPort, Args args) {
      this.hostPort = hostPort;
      this.args = args;
      this.blocking = Objects.requireNonNull(args.getOffloadExecutor());
    }

    @Override
    public String getServiceAuthority() {
      return hostPort;
    }

    @Override
    public void start(Listener2 listener) {
      this.listener = listener;
      refresh();
    }

    @Override
    public void refresh() {
      if (!busy) {
        busy = true;
        blocking.execute(() -> {
          StatusOr<List<EquivalentAddressGroup>> found = find();
          args.getSynchronizationContext().execute(() -> notifyListener(found));
        });
      }
    }

    private void notifyListener(StatusOr<List<EquivalentAddressGroup>> found) {
      busy = false;
      if (listener != null) {
        var unused =
            listener.onResult2(ResolutionResult.newBuilder().setAddressesOrError(found).build());
      }
    }

    private StatusOr<List<EquivalentAddressGroup>> find() {
      int colon = hostPort.lastIndexOf(':');
      try {
        int port = Integer.parseInt(hostPort.substring(colon + 1));
        return StatusOr.fromValue(
            Stream.of(InetAddress.getAllByName(hostPort.substring(0, Math.max(0, colon))))
                .map(each -> new EquivalentAddressGroup(new InetSocketAddress(each, port)))
                .toList());
      } catch (UnknownHostException | IllegalArgumentException e) {
        return StatusOr.fromStatus(
            Status.UNAVAILABLE.withDescription("cannot resolve " + hostPort).withCause(e));
      }
    }

    @Override
    public void shutdown() {
      listener = null;
    }
  }
}
