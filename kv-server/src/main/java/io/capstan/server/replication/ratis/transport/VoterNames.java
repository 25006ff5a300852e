package io.capstan.server.replication.ratis.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC name resolver that maps peer ids to current addresses. gRPC resolves again whenever a
 * connection breaks, whereas Ratis 3.3.0 keeps a voter's target fixed for the life of the process.
 * Thread-safe. Each resolver is confined to its channel.
 */
final class VoterNames extends NameResolverProvider {
  private static final String SCHEME = "capstan-voter";
  private static final VoterNames ALL = new VoterNames();
  private static final int PRIORITY = 5;

  static {
    NameResolverRegistry.getDefaultRegistry().register(ALL);
  }

  private final Map<String, VoterAddresses> books = new ConcurrentHashMap<>();

  private VoterNames() {}

  /** Returns a copy of the peer whose target is resolved through the address book. */
  static RaftPeer named(RaftPeer peer, VoterAddresses book) {
    ALL.books.put(book.name(), book);
    String id = URLEncoder.encode(peer.getId().toString(), UTF_8);
    String address = URLEncoder.encode(peer.getAddress(), UTF_8);
    return RaftPeer.newBuilder(peer)
        .setAddress(SCHEME + "://" + book.name() + "/" + id + "/" + address)
        .build();
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return PRIORITY;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    String[] path = target.getRawPath().split("/", -1);
    VoterAddresses book = Objects.requireNonNull(books.get(target.getAuthority()));
    return new Resolver(
        book, URLDecoder.decode(path[1], UTF_8), URLDecoder.decode(path[2], UTF_8), args);
  }

  /** A resolver that looks up a voter in the address book and delegates to the DNS resolver. */
  private static final class Resolver extends NameResolver {
    private final VoterAddresses book;
    private final String peerId;
    private final String logged;
    private final Args args;
    private final Runnable changed;
    private @Nullable Listener2 listener;
    private @Nullable NameResolver host;
    private String address = "";

    /** Creates a resolver that falls back to {@code logged}, the address in the group's log. */
    Resolver(VoterAddresses book, String peerId, String logged, Args args) {
      this.book = book;
      this.peerId = peerId;
      this.logged = logged;
      this.args = args;
      this.changed = () -> args.getSynchronizationContext().execute(this::resolveIfMoved);
    }

    @Override
    public String getServiceAuthority() {
      return logged;
    }

    @Override
    public void start(Listener2 newListener) {
      listener = newListener;
      book.listen(changed);
      resolveIfMoved();
    }

    @Override
    public void refresh() {
      if (!resolveIfMoved() && host != null) {
        host.refresh();
      }
    }

    private boolean resolveIfMoved() {
      String now = book.of(peerId).orElse(logged);
      if (listener == null || now.equals(address)) {
        return false;
      }
      if (host != null) {
        host.shutdown();
      }
      address = now;
      NameResolver next = hostResolver(now);
      host = next;
      next.start(listener);
      return true;
    }

    private NameResolver hostResolver(String hostPort) {
      try {
        NameResolverProvider dns =
            NameResolverRegistry.getDefaultRegistry().getProviderForScheme("dns");
        URI target = new URI("dns", "", "/" + hostPort, null);
        return Objects.requireNonNull(dns.newNameResolver(target, args));
      } catch (URISyntaxException e) {
        throw new IllegalArgumentException("not an address: " + hostPort, e);
      }
    }

    @Override
    public void shutdown() {
      book.forget(changed);
      listener = null;
      if (host != null) {
        host.shutdown();
      }
    }
  }
}
