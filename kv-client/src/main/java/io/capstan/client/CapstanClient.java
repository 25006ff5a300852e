package io.capstan.client;

import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.FreshViews;
import io.capstan.client.routing.Router;
import io.capstan.client.session.HeldToken;
import io.capstan.client.watch.WatchCalls;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.session.SessionToken;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import io.capstan.transport.Tunnels;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The low-level client for one cluster, and the entry point of this package. Thread-safe.
 *
 * <pre>{@code
 * try (CapstanClient client = CapstanClient.builder().seeds("127.0.0.1:7400").build()) {
 *   Keyspace users = client.keyspace("users");
 *   users.put(key, value);
 * }
 * }</pre>
 *
 * <p>A client keeps one connection to each node that it uses, one session token, and one session
 * per shard that it writes to. Share one client between threads rather than creating many. Stages
 * complete on the network thread, so their callbacks must not block.
 */
public final class CapstanClient implements AutoCloseable {
  /** The default limit on calls in flight. */
  public static final int CALLS_UNDER_WAY_MAX = 65_536;

  private final Wiring wiring;
  private final Duration deadline;
  private final Session session;
  private final FreshViews fresh;
  private final Admin admin;
  private final WatchCalls watchCalls;
  private final ExpiryCalls expiries;
  private final Map<String, NearCache> caches;

  private CapstanClient(Wiring wiring, Builder builder) {
    this.wiring = wiring;
    this.deadline = builder.deadline;
    this.session = new Session(wiring.token());
    this.fresh = new FreshViews(wiring.views(), wiring.later(), wiring.ticker(), wiring.timeouts());
    this.watchCalls = new WatchCalls(wiring.adminCalls(), fresh, wiring.token(), wiring.locality());
    this.expiries =
        new ExpiryCalls(
            fresh,
            wiring.time(),
            new ExpiryCorrection(wiring.clock(), wiring.ticker(), wiring.timeouts()),
            wiring.clock(),
            wiring.ticker());
    this.admin =
        new Admin(
            wiring.adminCalls(),
            wiring.backupCalls(),
            wiring.views(),
            fresh,
            wiring.later(),
            wiring.ticker(),
            deadline);
    this.caches = newCaches(builder);
    if (!caches.isEmpty()) {
      requests().onWriteEnd(new OwnWrites(caches)::ended);
    }
  }

  private Map<String, NearCache> newCaches(Builder builder) {
    Map<String, NearCache> created = new HashMap<>();
    builder.caches.forEach((name, settings) -> {
      AsyncKeyspace source = newKeyspace(name, null).in(newSession());
      created.put(name, new NearCache(source, settings, wiring, builder.cacheWarnings));
    });
    return created;
  }

  public static Builder builder() {
    return new Builder();
  }

  /**
   * Returns a non-blocking view of the named keyspace. This does not contact the cluster, so an
   * unknown name fails on the first request.
   */
  public AsyncKeyspace keyspaceAsync(String name) {
    return newKeyspace(name, caches.get(name));
  }

  private AsyncKeyspace newKeyspace(String name, @Nullable NearCache cache) {
    return new AsyncKeyspace(
        requests(),
        watchCalls,
        expiries,
        wiring.crdts(),
        cache,
        name,
        RequestOptions.DEFAULT,
        deadline,
        Optional.empty());
  }

  /** Like {@link #keyspaceAsync}, but returns a blocking view. */
  public Keyspace keyspace(String name) {
    return new Keyspace(keyspaceAsync(name));
  }

  /** Runs {@code body} as a transaction, retrying on conflict. See {@link Transactions#run}. */
  public void transact(Consumer<TransactionContext> body) {
    transactions().run(body);
  }

  /** Like {@link #transact}, but returns the result of the attempt that committed. */
  public <T> T transactAndGet(Function<TransactionContext, T> body) {
    return transactions().call(body);
  }

  /** Like {@link #transactAndGet}, but does not block. See {@link Transactions#callAsync}. */
  public <T> CompletableFuture<T> transactAsync(
      Function<AsyncTransactionContext, ? extends CompletionStage<T>> body, Executor executor) {
    return transactions().callAsync(body, executor);
  }

  /** Returns the factory for transactions with their own options, session or explicit commit. */
  public Transactions transactions() {
    return new Transactions(wiring, fresh, RequestOptions.DEFAULT, deadline, Optional.empty());
  }

  /** Returns the conflict journal of an EVENTUAL keyspace that keeps one. */
  public Conflicts conflicts(String keyspace) {
    return new Conflicts(
        wiring.adminCalls(), fresh, wiring.clock(), deadline, session, keyspaceAsync(keyspace));
  }

  /** Returns the default session, which requests use unless {@link Keyspace#in} selects another. */
  public Session session() {
    return session;
  }

  /** Returns a new, empty session for use with {@link Keyspace#in}. */
  public Session newSession() {
    return new Session(new HeldToken(Optional.empty()));
  }

  /**
   * Blocks until the cluster is ready: its nodes are known, and every STRONG shard has opened the
   * session that the first write would otherwise wait for. Calling this is optional: use it to warm
   * up the client or to fail fast at startup.
   *
   * @throws io.capstan.error.CapstanException UNAVAILABLE, with the reason, if the cluster is not
   *     ready by the client's deadline
   */
  public void connect() {
    connect(deadline);
  }

  /**
   * Like {@link #connect()}, but waits up to {@code limit}, for applications that may start long
   * before their cluster.
   */
  public void connect(Duration limit) {
    var unused =
        Waiting.onRead(() -> requests().ready(RequestOptions.requirePositive(limit).toNanos()));
  }

  /**
   * Fetches the current cluster view from a node and uses it for routing from then on. Retries
   * until the client's deadline.
   */
  public CompletionStage<ClusterView> cluster() {
    return fresh.within(deadline);
  }

  /**
   * Determines the outcome of a write without resending it. A write that has not been applied yet
   * is fenced: it is rejected with FENCED from then on, even if the original client is still
   * retrying. An EVENTUAL keyspace can only confirm a put that is still the latest write of its
   * key; every other outcome is {@link WriteOutcome.Unknown}.
   *
   * <p>The stage fails if the cluster does not respond by the client's deadline. The call can then
   * be retried.
   *
   * @param requestId the {@link io.capstan.client.retry.UnknownWrite#requestId} of a write by any
   *     client of this cluster
   */
  public CompletionStage<WriteOutcome> outcome(String requestId) {
    return outcome(requestId, deadline);
  }

  /** Like {@link #outcome(String)}, but with {@code limit} as the deadline. */
  public CompletionStage<WriteOutcome> outcome(String requestId, Duration limit) {
    return new WriteOutcomes(requests())
        .find(requestId, RequestOptions.requirePositive(limit).toNanos());
  }

  /**
   * Returns a keyspace's near cache, for its statistics.
   *
   * @throws IllegalArgumentException if the client was built without one
   */
  public NearCache nearCache(String keyspace) {
    NearCache cache = caches.get(keyspace);
    if (cache == null) {
      throw new IllegalArgumentException(
          "keyspace '" + keyspace + "' has no near cache; add one to the client's builder");
    }
    return cache;
  }

  public Admin admin() {
    return admin;
  }

  /** Fails all calls in flight and closes all connections. Unsent calls fail definitely. */
  @Override
  public void close() {
    caches.values().forEach(NearCache::close);
    watchCalls.close();
    wiring.close();
  }

  private Requests requests() {
    return wiring.requests();
  }

  /** A builder of {@link CapstanClient} instances. Only the seeds are required. */
  public static final class Builder {
    private static final Duration DEADLINE = Duration.ofSeconds(5);

    private List<String> seeds = List.of();
    private boolean seedsOnly;
    private Consumer<String> fallback =
        notice -> System.getLogger("io.capstan").log(System.Logger.Level.WARNING, notice);
    private final Map<String, NearCache.Settings> caches = new HashMap<>();
    private Consumer<String> cacheWarnings = fallback;
    private Duration deadline = DEADLINE;
    private Optional<SessionToken> session = Optional.empty();
    private int callsUnderWayMax = CALLS_UNDER_WAY_MAX;
    private Optional<String> preferred = Optional.empty();
    private String region = "";
    private Optional<String> zone = Optional.empty();
    private Optional<String> clusterId = Optional.empty();
    private Optional<ChannelFactory> channels = Optional.empty();
    private Optional<TlsFiles> tls = Optional.empty();
    private Optional<String> token = Optional.empty();
    private BiConsumer<String, Boolean> nodes = (address, answers) -> {};
    private Ticker ticker = Ticker.system();
    private Optional<Timers> timers = Optional.empty();
    private InstantSource clock = Clocks.system();
    private RandomGenerator random = Randoms.system();

    private Builder() {}

    /**
     * Sets the nodes that the client contacts first. It discovers the other nodes from them. Seeds
     * are tried in random order, or in the given order if a preferred node is set. Requests fail
     * with WRONG_CLUSTER if the seeds turn out to belong to different clusters.
     *
     * @param hostPorts {@code host:port} addresses; each string may be a comma-separated list
     * @throws IllegalArgumentException if an address is not {@code host:port}
     */
    public Builder seeds(List<String> hostPorts) {
      this.seeds = hostPorts.stream().flatMap(SeedText::parse).toList();
      return this;
    }

    public Builder seeds(String... hostPorts) {
      return seeds(Arrays.asList(hostPorts));
    }

    /**
     * Confines the client to its seeds, which relay its connections to the other nodes. All
     * guarantees are unchanged. By default, the client uses a seed in this way only for nodes whose
     * advertised addresses it cannot reach.
     */
    public Builder seedsOnly() {
      this.seedsOnly = true;
      return this;
    }

    /**
     * Sets the receiver of the message that an advertised address is unreachable, and that requests
     * go through a seed. It is called at most once, and must be fast. By default, the message is a
     * warning of the logger {@code io.capstan}.
     */
    public Builder onSeedFallback(Consumer<String> notice) {
      this.fallback = notice;
      return this;
    }

    /**
     * Caches the rows of a STRONG keyspace that has a change feed. Gets and multi-gets at level
     * EVENTUAL or BOUNDED then need no request, while the feed proves their bound, which is one
     * minute for EVENTUAL. Without a feed, the client warns, and reads go to the cluster. A hit
     * returns a completed stage, so a chain of reads must not recurse without an executor.
     *
     * @param maxBytes the approximate limit on the cache's heap usage
     * @throws IllegalArgumentException if the limit is not positive
     */
    public Builder nearCache(String keyspace, long maxBytes) {
      return nearCache(keyspace, maxBytes, UnaryOperator.identity());
    }

    /** Like {@link #nearCache(String, long)}, but lets a test intercept the pages of the feed. */
    public Builder nearCache(
        String keyspace, long maxBytes, UnaryOperator<NearCache.PageListener> interceptor) {
      if (maxBytes < 1) {
        throw new IllegalArgumentException(
            "the near cache of keyspace '%s' needs a positive size, not %d bytes"
                .formatted(keyspace, maxBytes));
      }
      caches.put(keyspace, new NearCache.Settings(maxBytes, interceptor));
      return this;
    }

    /**
     * Sets the receiver of the message that a near cache cannot follow its feed, which must be
     * fast. By default, the message is a warning of the logger {@code io.capstan}.
     */
    public Builder onNearCacheWarning(Consumer<String> warning) {
      this.cacheWarnings = warning;
      return this;
    }

    /** Sets the time limit of each request, including all retries. The default is 5 seconds. */
    public Builder deadline(Duration deadline) {
      this.deadline = RequestOptions.requirePositive(deadline);
      return this;
    }

    /** Sets the session to resume. By default, the client starts a new session. */
    public Builder session(SessionToken token) {
      this.session = Optional.of(token);
      return this;
    }

    /**
     * Sets the node that reads try first, if it has a replica and the consistency level allows it.
     * By default, reads are balanced across replicas.
     */
    public Builder prefer(String nodeId) {
      this.preferred = Optional.of(nodeId);
      return this;
    }

    /**
     * Sets the client's region, as shown by {@code kv admin node list}. Requests go to its nodes
     * first, and {@link Quorum#LOCAL_MAJORITY} counts its replicas. Requests are refused if the
     * cluster has regions, but not this one. By default, the client prefers the region that
     * responds fastest.
     *
     * @throws IllegalArgumentException if the name is blank
     */
    public Builder region(String name) {
      if (name.isBlank()) {
        throw new IllegalArgumentException("a region needs a name, such as eu");
      }
      this.region = name;
      return this;
    }

    /**
     * Sets the client's zone, as shown by {@code kv admin node list}. If the consistency level
     * allows it, requests try nodes in this zone first, which reduces latency and cross-zone
     * traffic.
     */
    public Builder zone(String name) {
      this.zone = Optional.of(name);
      return this;
    }

    /**
     * Sets the expected cluster id. Requests fail with WRONG_CLUSTER if the seeds belong to another
     * cluster. By default, the client accepts the cluster of its seeds.
     */
    public Builder clusterId(String id) {
      this.clusterId = Optional.of(id);
      return this;
    }

    /**
     * Sets the approximate limit on calls in flight, beyond which calls fail immediately with
     * OVERLOADED. Scans and batch gets count once per shard. The default is {@link
     * #CALLS_UNDER_WAY_MAX}.
     */
    public Builder callsUnderWayMax(int calls) {
      if (calls < 1) {
        throw new IllegalArgumentException(
            calls + " is not a valid limit on calls in flight; it must be at least 1");
      }
      this.callsUnderWayMax = calls;
      return this;
    }

    /** Enables TLS with the given certificates. By default, connections are unencrypted. */
    public Builder tls(TlsFiles files) {
      this.tls = Optional.of(files);
      return this;
    }

    /**
     * Sets the token that authenticates the user, for a cluster with users. Requires TLS. Leading
     * and trailing whitespace, such as a file's final newline, and a byte-order mark are ignored.
     *
     * @throws IllegalArgumentException if the token is malformed
     */
    public Builder token(String secret) {
      this.token = Optional.of(TokenText.parse(secret));
      return this;
    }

    /**
     * Like {@link #token}, but reads the token from a UTF-8 or UTF-16 file, once.
     *
     * @throws IllegalArgumentException if the file cannot be read or the token is malformed
     */
    public Builder tokenFile(Path file) {
      return token(TokenText.read(file));
    }

    /**
     * Sets the factory that opens connections, which the caller must close. By default, the client
     * creates and closes its own. With a custom implementation, the client never connects through a
     * seed.
     */
    public Builder clientChannels(ChannelFactory channels) {
      this.channels = Optional.of(channels);
      return this;
    }

    /**
     * Sets a listener for node health, which must be fast. It receives a node's address with false
     * when the node stops responding and is deprioritized, and with true when it responds again.
     */
    public Builder onNode(BiConsumer<String, Boolean> answers) {
      this.nodes = answers;
      return this;
    }

    /** Sets the time source for deadlines and backoff. */
    public Builder ticker(Ticker ticker) {
      this.ticker = ticker;
      return this;
    }

    /** Replaces the timer threads, for tests that drive time together with the {@link #ticker}. */
    public Builder timers(Timers timers) {
      this.timers = Optional.of(timers);
      return this;
    }

    /** Sets the clock used to stamp writes in EVENTUAL keyspaces. */
    public Builder clock(InstantSource clock) {
      this.clock = clock;
      return this;
    }

    /**
     * Sets the source of randomness for jitter and for the writer id in stamps.
     *
     * @param random a generator that is safe for concurrent use
     */
    public Builder random(RandomGenerator random) {
      this.random = random;
      return this;
    }

    private ChannelFactory ownChannels() {
      if (token.isPresent() && tls.isEmpty()) {
        throw new IllegalArgumentException(
            "a token can only be sent over TLS; specify the cluster's CA certificate");
      }
      return tls.<ChannelFactory>map(files -> new TlsChannels(1, files, token))
          .orElseGet(() -> new PlaintextChannels(1));
    }

    /**
     * Creates the client. No connection is opened until the first request.
     *
     * @throws IllegalArgumentException if there are no seeds, or a token is set without TLS
     * @throws io.capstan.transport.CertificateFileException if a certificate cannot be used
     */
    public CapstanClient build() {
      if (seeds.isEmpty()) {
        throw new IllegalArgumentException("a client needs at least one seed, host:port");
      }
      ChannelFactory factory = channels.orElseGet(this::ownChannels);
      if (seedsOnly && Tunnels.of(factory).isEmpty()) {
        throw new IllegalArgumentException(
            "seedsOnly() cannot be combined with a custom channel factory; remove one of them");
      }
      Wiring wiring =
          new Wiring(
              new Wiring.Settings(
                  seeds,
                  seedsOnly,
                  new Router.Preference(preferred, zone),
                  region,
                  clusterId,
                  deadline,
                  session,
                  callsUnderWayMax,
                  channels.isEmpty(),
                  nodes,
                  fallback),
              factory,
              ticker,
              timers,
              clock,
              random);
      return new CapstanClient(wiring, this);
    }
  }
}
