package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * A client of one cluster. Share one between all threads of a program; it holds one connection to
 * each node that it has something to ask.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Capstan implements AutoCloseable {
  private final CapstanClient client;
  private final Duration deadline;
  private final Executor callbacks;
  private final RequestListener listener;

  /** One for each keyspace: each has rows of its own. */
  private final Map<String, AsyncCounters> counters = new ConcurrentHashMap<>();

  private Capstan(Builder builder) {
    this.client = builder.client.onNode(Capstan::log).build();
    this.deadline = builder.deadline;
    this.callbacks = builder.callbacks;
    this.listener = builder.listener;
  }

  private static void log(String address, boolean answers) {
    System.Logger logger = System.getLogger("io.capstan");
    if (answers) {
      logger.log(System.Logger.Level.INFO, "node {0} answers again", address);
    } else {
      logger.log(
          System.Logger.Level.WARNING,
          "node {0} does not answer; others are asked while it is away",
          address);
    }
  }

  /**
   * A client with the defaults of {@link #builder}. Nothing is sent yet.
   *
   * @param seeds some nodes of the cluster, each {@code host:port}, or several of them with commas
   *     between them; the others are found
   */
  public static Capstan open(String... seeds) {
    return builder().seeds(seeds).build();
  }

  public static Builder builder() {
    return new Builder();
  }

  /** A keyspace of text. */
  public Keyspace<String, String> keyspace(String name) {
    return keyspace(name, Codec.utf8(), Codec.utf8());
  }

  /** A keyspace by its name; nothing is sent, so an unknown name fails at the first request. */
  public <K, V> Keyspace<K, V> keyspace(String name, Codec<K> keys, Codec<V> values) {
    Caller caller = new Caller(client.keyspaceAsync(name), callbacks, listener, null);
    return new Keyspace<>(new AsyncKeyspace<>(caller, keys, values, deadline));
  }

  /**
   * Counters that can be added to on any side of a partition, in a keyspace that keeps siblings.
   *
   * @param name of the keyspace
   */
  public <K> Counters<K> counters(String name, Codec<K> keys) {
    AsyncCounters shared =
        counters.computeIfAbsent(name, each -> new AsyncCounters(client.keyspaceAsync(each)));
    Caller caller = new Caller(client.keyspaceAsync(name), callbacks, listener, null);
    return new Counters<>(caller, keys, shared);
  }

  /** A session that has seen nothing, for {@link Keyspace#in}. */
  public Session newSession() {
    return new Session(client.newSession());
  }

  /** The session of all requests that are not told of another. */
  public Session session() {
    return new Session(client.session());
  }

  /**
   * Waits until the cluster serves. Not needed before the first request; it is for programs that
   * want to begin ready, or to say at their start what is wrong.
   *
   * @throws UnavailableException with the reason, when it does not serve by the client's deadline
   */
  public void connect() {
    connect(deadline);
  }

  /** The same with a deadline of its own: a program may start long before its cluster. */
  public void connect(Duration limit) {
    try {
      client.connect(limit);
    } catch (io.capstan.error.CapstanException e) {
      throw Failures.here(Failures.of(e, "connect"));
    }
  }

  /**
   * Finds out what became of a write whose outcome is unknown, without sending it again. One that
   * has not happened by now never will, also if its own client sends it again.
   *
   * <p>A STRONG keyspace remembers a write for an hour, unless it was settled or forgotten. An
   * EVENTUAL one can only tell that a put has happened, while its row is the latest.
   *
   * @param requestId as {@link OutcomeUnknownException#requestId} gives it, of any client of the
   *     cluster
   * @throws UnavailableException when the cluster cannot tell by the client's deadline; ask again
   */
  public WriteOutcome outcome(String requestId) {
    Call.checkMayBlock();
    return Call.await(outcomeAsync(requestId));
  }

  /** The same without blocking. */
  public CompletableFuture<WriteOutcome> outcomeAsync(String requestId) {
    Call<WriteOutcome> call = new Call<>("outcome", interrupted -> null);
    var unused =
        client
            .outcome(requestId)
            .thenApply(WriteOutcome::of)
            .whenComplete(
                (found, failure) ->
                    call.end(
                        found,
                        failure == null ? null : Failures.told(failure, "outcome"),
                        callbacks));
    return call;
  }

  /** Ends what is still under way, and closes every connection. */
  @Override
  public void close() {
    client.close();
  }

  /** What a client can be told; only the seeds have no default. */
  public static final class Builder {
    private final CapstanClient.Builder client = CapstanClient.builder();
    private Duration deadline = Duration.ofSeconds(5);
    private Executor callbacks = Runnable::run;
    private RequestListener listener = Caller.NOBODY;

    private Builder() {}

    /**
     * Where the client starts.
     *
     * @param hostPorts some nodes of the cluster, each {@code host:port}, or several of them with
     *     commas between them; the others are found
     * @throws IllegalArgumentException if one is not {@code host:port}
     */
    public Builder seeds(String... hostPorts) {
      return seeds(Arrays.asList(hostPorts));
    }

    public Builder seeds(List<String> hostPorts) {
      client.seeds(hostPorts);
      return this;
    }

    /** Bounds each request, all its attempts together; 5 s unless told. */
    public Builder deadline(Duration limit) {
      client.deadline(limit);
      this.deadline = limit;
      return this;
    }

    /**
     * The node that reads go to first, where it has a replica and the level allows it. Unless told,
     * reads are spread over the replicas.
     */
    public Builder prefer(String nodeId) {
      client.prefer(nodeId);
      return this;
    }

    /**
     * The zone that the application is in: where the level allows it, requests go to the zone's
     * nodes first, which saves time and traffic between zones. Its name is that of {@code kv admin
     * node list}.
     */
    public Builder zone(String name) {
      client.zone(name);
      return this;
    }

    /**
     * Protects connections with TLS.
     *
     * @param authority PEM file with the certificate of whoever signs those of the nodes
     */
    public Builder tls(Path authority) {
      client.tls(new TlsFiles(authority, Optional.empty()));
      return this;
    }

    /**
     * The same, and proves to the nodes who the user is.
     *
     * @param certificate PEM file with the user's certificate, whose common name is the user's
     * @param key PEM file with its key, in PKCS #8 and without a password
     */
    public Builder tls(Path authority, Path certificate, Path key) {
      client.tls(new TlsFiles(authority, Optional.of(new TlsFiles.Identity(certificate, key))));
      return this;
    }

    /** Proves with a token who the user is, instead of a certificate. It needs {@link #tls}. */
    public Builder token(String secret) {
      client.token(secret);
      return this;
    }

    /** Told of every request, for metrics and traces. */
    public Builder listener(RequestListener told) {
      this.listener = told;
      return this;
    }

    /**
     * What futures complete on, so that what is chained to them may take its time. Unless told,
     * they complete on the client's own threads, which is faster and forbids to block.
     */
    public Builder callbacks(Executor executor) {
      this.callbacks = executor;
      return this;
    }

    /** How connections are opened, for tests that come between. */
    Builder channels(ChannelFactory factory) {
      client.clientChannels(factory);
      return this;
    }

    /** Connects to nothing; the first request does, or {@link Capstan#connect()}. */
    public Capstan build() {
      return new Capstan(this);
    }
  }
}
