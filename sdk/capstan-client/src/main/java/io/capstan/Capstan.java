package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.client.NearCache.PageListener;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.internal.sdk.callback.TransactionGuard;
import io.capstan.internal.sdk.consumer.ConsumerSettings;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A client for one Capstan cluster. It keeps one connection to each node that it uses, so share one
 * instance across the application. Thread-safe.
 */
public final class Capstan implements AutoCloseable {
  private final CapstanClient client;
  private final Duration deadline;
  private final Callbacks callbacks;
  private final RequestListener listener;
  private final TransactionGuard guard = new TransactionGuard();
  private final Sharing sharing;
  private final List<NearCache> caches;

  private Capstan(Builder builder) {
    this.callbacks = new Callbacks(builder.callbacks);
    this.client =
        builder
            .client
            .onNode((address, responding) -> log(callbacks, address, responding))
            .onNearCacheWarning(text -> callbacks.log(System.Logger.Level.WARNING, text, null))
            .onSeedFallback(notice -> callbacks.log(System.Logger.Level.WARNING, notice, null))
            .build();
    this.sharing = new Sharing(client);
    this.deadline = builder.deadline;
    this.listener = builder.listener;
    this.caches =
        builder.cached.stream().map(name -> new NearCache(name, client.nearCache(name))).toList();
    caches.forEach(listener::nearCacheCreated);
  }

  private static void log(Callbacks callbacks, String address, boolean responding) {
    String state = responding ? "responding again" : "not responding; trying other nodes first";
    callbacks.log(
        responding ? System.Logger.Level.INFO : System.Logger.Level.WARNING,
        "node " + address + " is " + state,
        null);
  }

  /**
   * Creates a client with the default settings. No connection is opened until the first request.
   *
   * @param seeds the {@code host:port} addresses of some nodes; each string may be a
   *     comma-separated list. The client discovers the other nodes.
   * @throws IllegalArgumentException if there are no seeds or one is not {@code host:port}
   */
  public static Capstan open(String... seeds) {
    return builder().seeds(seeds).build();
  }

  /** Returns a new builder with the default settings. */
  public static Builder builder() {
    return new Builder();
  }

  /** Returns the operations that create, list and drop keyspaces. */
  public Keyspaces keyspaces() {
    return Keyspaces.of(client.admin(), guard, deadline);
  }

  /** Returns the named keyspace with UTF-8 strings as keys and values. */
  public Keyspace<String, String> keyspace(String name) {
    return keyspace(name, Codec.utf8(), Codec.utf8());
  }

  /**
   * Returns the named keyspace with the given codecs. This does not contact the cluster, so an
   * unknown name fails on the first request.
   */
  public <K, V> Keyspace<K, V> keyspace(String name, Codec<K> keys, Codec<V> values) {
    Caller caller =
        new Caller(
            client.keyspaceAsync(name), callbacks, callbacks, listener, null, guard, sharing);
    return new Keyspace<>(new AsyncKeyspace<>(caller, keys, values, deadline));
  }

  /**
   * Returns the CRDT counters of a keyspace that keeps siblings. They accept additions on any side
   * of a network partition.
   *
   * @param name the keyspace name
   */
  public <K> Counters<K> counters(String name, Codec<K> keys) {
    return keyspace(name, keys, Codec.bytes()).counters();
  }

  /**
   * Runs {@code body} as a strictly serializable transaction over any keys of STRONG keyspaces.
   * After a conflict, the body runs again, so it must have no other side effects.
   *
   * <pre>{@code
   * client.transact(tx -> {
   *   tx.put(accounts, "ann", tx.get(accounts, "ann").orElse(0L) - 10);
   *   tx.put(accounts, "bob", tx.get(accounts, "bob").orElse(0L) + 10);
   * });
   * }</pre>
   *
   * @see Transactions#run
   */
  public void transact(Consumer<TransactionContext> body) {
    transactions().run(body);
  }

  /** Like {@link #transact}, but returns the result of the attempt that committed. */
  public <T> T transactAndGet(Function<TransactionContext, T> body) {
    return transactions().call(body);
  }

  /** Like {@link #transactAndGet}, but does not block. See {@link Transactions#callAsync}. */
  public <T> CompletableFuture<T> transactAsync(
      Function<AsyncTransactionContext, ? extends CompletionStage<T>> body) {
    return transactions().callAsync(body);
  }

  /** Returns a runner for transactions with their own deadline or session. */
  public Transactions transactions() {
    return new Transactions(client, client.transactions(), callbacks, listener, guard);
  }

  /**
   * Takes a snapshot of some keyspaces, which the cluster holds until it is closed, but no longer
   * than {@code lifetime}. The request has the first keyspace's deadline and session.
   *
   * @throws IllegalArgumentException unless the lifetime is from 1 ms to 24 hours, and there are
   *     one or more keyspaces of this client
   * @throws RefusedException if a keyspace is EVENTUAL or has history, or until an upgrade from
   *     release 3 is finished
   * @throws UnavailableException if a shard has no reachable leader until the deadline
   */
  public Snapshot snapshot(Duration lifetime, Keyspace<?, ?>... keyspaces) {
    List<Caller> callers = Arrays.stream(keyspaces).map(each -> each.async().caller()).toList();
    if (callers.isEmpty() || !callers.stream().allMatch(caller -> caller.guard().equals(guard))) {
      throw new IllegalArgumentException("a snapshot needs one or more keyspaces of this client");
    }
    return Snapshot.open(lifetime, callers);
  }

  /** Returns the statistics of the near caches, in the order of their keyspaces' names. */
  public List<NearCache> nearCaches() {
    return caches;
  }

  /**
   * Returns a named consumer of a keyspace's change feed. This does not contact the cluster.
   *
   * @param name up to 100 ASCII letters, digits, periods, hyphens and underscores
   * @param keyspace supplies the codecs, and the deadline of a handler's transactions
   * @throws IllegalArgumentException if the name is invalid, or the keyspace is another client's
   */
  public <K, V> NamedConsumer<K, V> consumer(String name, Keyspace<K, V> keyspace) {
    if (!keyspace.async().caller().guard().equals(guard)) {
      throw new IllegalArgumentException("a consumer needs a keyspace of this client");
    }
    return new NamedConsumer<>(
        this, keyspace.async(), new ConsumerSettings(client, keyspace.name(), name));
  }

  /** Returns a new, empty session for use with {@link Keyspace#in}. */
  public Session newSession() {
    return new Session(client.newSession());
  }

  /**
   * Returns a session that has seen everything that the given {@linkplain Session#text sessions}
   * have. This does not contact the cluster.
   *
   * @throws RefusedException if a text is corrupt, or if this client has connected and a text comes
   *     from another cluster; start a new session instead
   */
  public Session resumeSession(String... texts) {
    return Session.resume(client, texts);
  }

  /** Returns the default session, which requests use unless {@link Keyspace#in} selects another. */
  public Session session() {
    return new Session(client.session());
  }

  /**
   * Blocks until the cluster is ready to serve requests. Calling this is optional: use it to warm
   * up the client or to fail fast at startup.
   *
   * @throws UnavailableException if the cluster is not ready by the client's deadline; the message
   *     gives the reason
   */
  public void connect() {
    connect(deadline);
  }

  /**
   * Like {@link #connect()}, but waits up to {@code limit}, for applications that may start long
   * before their cluster.
   */
  public void connect(Duration limit) {
    try {
      client.connect(limit);
    } catch (io.capstan.error.CapstanException e) {
      throw Failures.withCallerStack(Failures.of(e, "connect"));
    }
  }

  /**
   * Determines the outcome of a write without resending it. A write that has not been applied yet
   * is fenced: it will never be applied, even if the original client retries it.
   *
   * <p>A STRONG keyspace remembers a write for an hour, unless the write was settled or forgotten.
   * An EVENTUAL keyspace can only confirm a put, and only while that put is the latest write of its
   * key.
   *
   * @param requestId the {@link OutcomeUnknownException#requestId} of a write by any client of this
   *     cluster
   * @throws UnavailableException if the cluster does not respond by the client's deadline; the call
   *     can be retried
   */
  public WriteOutcome outcome(String requestId) {
    return findOutcome(requestId, callbacks.waiting()).await();
  }

  /** Like {@link #outcome}, but does not block. */
  public CompletableFuture<WriteOutcome> outcomeAsync(String requestId) {
    return findOutcome(requestId, callbacks.async());
  }

  private Call<WriteOutcome> findOutcome(String requestId, Executor executor) {
    return Call.of("outcome", client.outcome(requestId).thenApply(WriteOutcome::of), executor);
  }

  /**
   * Fails all requests in flight, closes all connections, and waits up to two seconds for callbacks
   * on the client's threads to finish.
   */
  @Override
  public void close() {
    client.close();
    callbacks.close();
  }

  /** A builder of {@link Capstan} clients. Only the seeds are required. */
  public static final class Builder {
    private final CapstanClient.Builder client = CapstanClient.builder();
    private final Set<String> cached = new TreeSet<>();
    private Duration deadline = Duration.ofSeconds(5);
    private @Nullable Executor callbacks;
    private RequestListener listener = Caller.NO_LISTENER;
    private Optional<TlsFiles> tls = Optional.empty();
    private Optional<Path> password = Optional.empty();
    private Optional<Path> revocations = Optional.empty();

    private Builder() {}

    /**
     * Sets the nodes that the client contacts first. It discovers the other nodes from them.
     *
     * @param hostPorts {@code host:port} addresses; each string may be a comma-separated list
     * @throws IllegalArgumentException if an address is not {@code host:port}
     */
    public Builder seeds(String... hostPorts) {
      return seeds(Arrays.asList(hostPorts));
    }

    /** Like {@link #seeds(String...)}, but takes a list. */
    public Builder seeds(List<String> hostPorts) {
      client.seeds(hostPorts);
      return this;
    }

    /**
     * Confines the client to its seeds, which relay its connections to the other nodes. All
     * guarantees are unchanged. By default, the client uses a seed in this way only for nodes whose
     * advertised addresses it cannot reach, and logs one warning.
     */
    public Builder seedsOnly() {
      client.seedsOnly();
      return this;
    }

    /** Sets the time limit of each request, including all retries. The default is 5 seconds. */
    public Builder deadline(Duration limit) {
      client.deadline(limit);
      this.deadline = limit;
      return this;
    }

    /**
     * Sets the node that reads try first, if it has a replica and the consistency level allows it.
     * By default, reads are balanced across replicas.
     */
    public Builder prefer(String nodeId) {
      client.prefer(nodeId);
      return this;
    }

    /**
     * Sets the application's region, as shown by {@code kv admin node list}. Requests go to its
     * nodes first, and {@link Quorum#LOCAL_MAJORITY} counts its replicas. Requests are refused if
     * the cluster has regions, but not this one. By default, the client prefers the region that
     * responds fastest.
     *
     * @throws IllegalArgumentException if the name is blank
     */
    public Builder region(String name) {
      client.region(name);
      return this;
    }

    /**
     * Sets the application's zone, as shown by {@code kv admin node list}. If the consistency level
     * allows it, requests try nodes in this zone first, which reduces latency and cross-zone
     * traffic.
     */
    public Builder zone(String name) {
      client.zone(name);
      return this;
    }

    /**
     * Enables TLS.
     *
     * @param authority file with the certificate of the CA that signs the nodes' certificates
     */
    public Builder tls(Path authority) {
      tls = Optional.of(new TlsFiles(authority, Optional.empty()));
      return this;
    }

    /**
     * Enables mutual TLS, which authenticates the user with a client certificate.
     *
     * @param authority file with the certificate of the CA that signs the nodes' certificates
     * @param certificate file with the client certificate, whose common name is the user name
     * @param key file with the private key, in PEM, DER or PKCS #12 format; may be the certificate
     *     file
     */
    public Builder tls(Path authority, Path certificate, Path key) {
      tls =
          Optional.of(
              new TlsFiles(authority, Optional.of(new TlsFiles.Identity(certificate, key))));
      return this;
    }

    /** Sets the file whose first line is the password of an encrypted key or a key store. */
    public Builder tlsKeyPasswordFile(Path file) {
      password = Optional.of(file);
      return this;
    }

    /** Sets a file with certificate revocation lists that nodes are checked against. */
    public Builder tlsCrl(Path file) {
      revocations = Optional.of(file);
      return this;
    }

    /** Authenticates with a token instead of a client certificate. Requires {@link #tls}. */
    public Builder token(String secret) {
      client.token(secret);
      return this;
    }

    /**
     * Like {@link #token}, but reads the token from a UTF-8 or UTF-16 file, once.
     *
     * @throws IllegalArgumentException if the file cannot be read or the token is malformed
     */
    public Builder tokenFile(Path file) {
      client.tokenFile(file);
      return this;
    }

    /**
     * Caches the rows of a STRONG keyspace that has a change feed. Gets and multi-gets at level
     * EVENTUAL or BOUNDED then need no request, while the feed proves their bound, which is one
     * minute for EVENTUAL. Without a feed, the client warns, and reads go to the cluster.
     *
     * @param maxBytes the approximate limit on the cache's heap usage
     * @throws IllegalArgumentException if the limit is not positive
     */
    public Builder nearCache(String keyspace, long maxBytes) {
      return nearCache(keyspace, maxBytes, UnaryOperator.identity());
    }

    /** Adds a near cache whose pages a test can intercept. */
    Builder nearCache(String keyspace, long maxBytes, UnaryOperator<PageListener> interceptor) {
      client.nearCache(keyspace, maxBytes, interceptor);
      cached.add(keyspace);
      return this;
    }

    /** Sets a listener that is notified of every request, for metrics and tracing. */
    public Builder listener(RequestListener listener) {
      this.listener = listener;
      return this;
    }

    /**
     * Sets the executor that completes futures and runs the application code of asynchronous calls
     * and watches. By default, and if the executor rejects a task, the client uses a pool of its
     * own, on which callbacks may block and may run concurrently. Blocking calls use neither.
     *
     * <p>{@code Runnable::run} selects the network and timer threads. That saves a thread switch,
     * but a slow callback then delays all requests and lease renewals, and blocking calls are
     * rejected.
     */
    public Builder callbacks(Executor executor) {
      this.callbacks = executor;
      return this;
    }

    /** Sets the channel factory, so that tests can intercept connections. */
    Builder channels(ChannelFactory factory) {
      client.clientChannels(factory);
      return this;
    }

    /**
     * Creates the client. No connection is opened until the first request or {@link
     * Capstan#connect()}.
     *
     * @throws IllegalArgumentException if no seeds were set, or a token, key password or revocation
     *     list was set without TLS
     */
    public Capstan build() {
      if (tls.isPresent()) {
        client.tls(
            new TlsFiles(tls.get().authorities(), tls.get().identity(), password, revocations));
      } else if (password.isPresent() || revocations.isPresent()) {
        throw new IllegalArgumentException(
            "a key password or revocation list needs TLS; specify the cluster's CA certificate");
      }
      return new Capstan(this);
    }
  }
}
