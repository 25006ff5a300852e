package io.capstan.client;

import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Router;
import io.capstan.client.session.HeldToken;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.session.SessionToken;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A client of one cluster: where every program starts.
 *
 * <pre>{@code
 * try (CapstanClient client = CapstanClient.builder().seeds("127.0.0.1:7400").build()) {
 *   Keyspace users = client.keyspace("users");
 *   users.put(key, value);
 * }
 * }</pre>
 *
 * <p>It holds one connection to each node that it has something to ask, one session token, and one
 * session with each shard that it writes to. Share one client between threads rather than making
 * many. Answers arrive on the network thread; what is chained to them must not block.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class CapstanClient implements AutoCloseable {
  /** How many calls may be under way at a time unless the builder is told. */
  public static final int CALLS_UNDER_WAY_MAX = 65_536;

  private final Wiring wiring;
  private final Duration deadline;
  private final Session session;
  private final FreshViews fresh;
  private final Admin admin;
  private final WatchCalls watchCalls;

  private CapstanClient(Wiring wiring, Duration deadline) {
    this.wiring = wiring;
    this.deadline = deadline;
    this.session = new Session(wiring.token());
    this.fresh = new FreshViews(wiring.views(), wiring.later(), wiring.ticker());
    this.watchCalls = new WatchCalls(wiring.adminCalls(), fresh);
    this.admin =
        new Admin(
            wiring.adminCalls(),
            wiring.backupCalls(),
            wiring.views(),
            fresh,
            wiring.later(),
            wiring.ticker(),
            deadline);
  }

  public static Builder builder() {
    return new Builder();
  }

  /** A keyspace by its name; nothing is sent, so an unknown name fails at the first request. */
  public AsyncKeyspace keyspaceAsync(String name) {
    return new AsyncKeyspace(
        requests(), watchCalls, name, RequestOptions.DEFAULT, deadline, Optional.empty());
  }

  /** The same, blocking. */
  public Keyspace keyspace(String name) {
    return new Keyspace(keyspaceAsync(name));
  }

  /** What was lost in an EVENTUAL keyspace that keeps a journal of conflicts. */
  public Conflicts conflicts(String keyspace) {
    return new Conflicts(
        wiring.adminCalls(), fresh, wiring.clock(), deadline, session, keyspaceAsync(keyspace));
  }

  /** The session that requests of this client belong to, unless a keyspace is told of another. */
  public Session session() {
    return session;
  }

  /** A session that has seen nothing, for {@link Keyspace#in}. */
  public Session newSession() {
    return new Session(new HeldToken(Optional.empty()));
  }

  /**
   * Waits until the cluster serves: its nodes are known, and each shard of STRONG keyspaces has
   * opened this client's session, which the first write would wait for. Not needed before the first
   * request; it is for programs that want to begin ready, or to say at their start what is wrong.
   *
   * @throws io.capstan.error.CapstanException UNAVAILABLE, with the reason, when it does not serve
   *     by the client's deadline
   */
  public void connect() {
    connect(deadline);
  }

  /** The same with a deadline of its own: a program may start long before its cluster. */
  public void connect(Duration limit) {
    var unused =
        Waiting.onRead(() -> requests().ready(RequestOptions.requirePositive(limit).toNanos()));
  }

  /**
   * Asks a node for the present view of the cluster, and routes by it from then on. Nodes are asked
   * again until the client's deadline.
   */
  public CompletionStage<ClusterView> cluster() {
    return fresh.within(deadline);
  }

  /**
   * Finds out what became of a write whose outcome is unknown, without sending it again. One that
   * has not happened by now never will: it is refused as FENCED from then on, also where its own
   * client still tries. In an EVENTUAL keyspace only a put whose row is the latest can be told from
   * others; the outcome of all else is {@link WriteOutcome.Unknown}.
   *
   * <p>The stage fails when the cluster does not answer by the client's deadline; then ask again.
   *
   * @param requestId as {@link io.capstan.client.retry.UnknownWrite#requestId} gives it, of any
   *     client of the cluster
   */
  public CompletionStage<WriteOutcome> outcome(String requestId) {
    return outcome(requestId, deadline);
  }

  /** The same with a deadline of its own. */
  public CompletionStage<WriteOutcome> outcome(String requestId, Duration limit) {
    return new WriteOutcomes(requests())
        .find(requestId, RequestOptions.requirePositive(limit).toNanos());
  }

  public Admin admin() {
    return admin;
  }

  /**
   * Fails what is still under way, definitely when it was never sent, and closes every connection.
   */
  @Override
  public void close() {
    watchCalls.close();
    wiring.close();
  }

  private Requests requests() {
    return wiring.requests();
  }

  /** What a client can be told; only the seeds have no default. */
  public static final class Builder {
    private static final Duration DEADLINE = Duration.ofSeconds(5);

    /** An IPv6 address stands in brackets. */
    private static final Pattern HOST_PORT =
        Pattern.compile(
            "(\\[[0-9A-Fa-f:.%]+]|[^\\s:/\\[\\]]+):"
                + "(6553[0-5]|655[0-2]\\d|65[0-4]\\d{2}|6[0-4]\\d{3}|[1-5]\\d{4}|[1-9]\\d{0,3})");

    private static final Pattern TOKEN = Pattern.compile("[!-~]{1,512}");

    private List<String> seeds = List.of();
    private Duration deadline = DEADLINE;
    private Optional<SessionToken> session = Optional.empty();
    private int callsUnderWayMax = CALLS_UNDER_WAY_MAX;
    private Optional<String> preferred = Optional.empty();
    private Optional<String> zone = Optional.empty();
    private Optional<String> clusterId = Optional.empty();
    private Optional<ChannelFactory> channels = Optional.empty();
    private Optional<TlsFiles> tls = Optional.empty();
    private Optional<String> token = Optional.empty();
    private BiConsumer<String, Boolean> nodes = (address, answers) -> {};
    private Ticker ticker = Ticker.system();
    private InstantSource clock = Clocks.system();
    private RandomGenerator random = Randoms.system();

    private Builder() {}

    /**
     * Where the client starts.
     *
     * @param hostPorts some nodes of the cluster, each {@code host:port}, or several of them with
     *     commas between them, as a configuration file has them; the others are found. They are
     *     asked in an order left to chance, or in this one when a node is preferred
     * @throws IllegalArgumentException if one is not {@code host:port}
     */
    public Builder seeds(List<String> hostPorts) {
      List<String> nodes =
          hostPorts.stream().flatMap(listed -> Stream.of(listed.split(", *", -1))).toList();
      nodes.forEach(Builder::requireHostPort);
      this.seeds = nodes;
      return this;
    }

    public Builder seeds(String... hostPorts) {
      return seeds(List.of(hostPorts));
    }

    /** Bounds each request, all its attempts together; 5 s unless told. */
    public Builder deadline(Duration deadline) {
      this.deadline = RequestOptions.requirePositive(deadline);
      return this;
    }

    /** The session to go on with; a new one unless told. */
    public Builder session(SessionToken token) {
      this.session = Optional.of(token);
      return this;
    }

    /**
     * The node that reads go to first, where it has a replica and the level allows it. Unless told,
     * reads are spread over the replicas.
     */
    public Builder prefer(String nodeId) {
      this.preferred = Optional.of(nodeId);
      return this;
    }

    /**
     * The zone that the client is in: where the level allows it, requests go to the zone's nodes
     * first, which saves time and traffic between zones. Its name is that of {@code kv admin node
     * list}.
     */
    public Builder zone(String name) {
      this.zone = Optional.of(name);
      return this;
    }

    /**
     * The cluster that is meant: should another one answer at the seeds, requests fail as
     * WRONG_CLUSTER. Unless told, it is the one that answers first.
     */
    public Builder clusterId(String id) {
      this.clusterId = Optional.of(id);
      return this;
    }

    /**
     * How many calls may be under way at a time, about; {@link #CALLS_UNDER_WAY_MAX} unless told.
     * Further ones fail at once as OVERLOADED. Scans and batch gets count once for each shard.
     */
    public Builder callsUnderWayMax(int calls) {
      if (calls < 1) {
        throw new IllegalArgumentException(calls + " calls under way are fewer than 1");
      }
      this.callsUnderWayMax = calls;
      return this;
    }

    /** The certificates to connect with; without them connections are not protected. */
    public Builder tls(TlsFiles files) {
      this.tls = Optional.of(files);
      return this;
    }

    /**
     * The token that says who the user is, for a cluster with users. It needs TLS. Blanks and line
     * ends around it, as files have them, do not count.
     *
     * @throws IllegalArgumentException when it cannot be a token
     */
    public Builder token(String secret) {
      String stripped = secret.strip();
      if (!TOKEN.matcher(stripped).matches()) {
        throw new IllegalArgumentException("this is no token; kv user token NAME makes one");
      }
      this.token = Optional.of(stripped);
      return this;
    }

    /** How connections are opened; the caller closes the factory. Plaintext unless told. */
    public Builder clientChannels(ChannelFactory channels) {
      this.channels = Optional.of(channels);
      return this;
    }

    /**
     * Told the address of a node with false when it does not answer, so that others are asked
     * first, and with true when it does again. It must be quick.
     */
    public Builder onNode(BiConsumer<String, Boolean> answers) {
      this.nodes = answers;
      return this;
    }

    /** What deadlines and back-off are measured with. */
    public Builder ticker(Ticker ticker) {
      this.ticker = ticker;
      return this;
    }

    /** What the writes in EVENTUAL keyspaces are stamped with. */
    public Builder clock(InstantSource clock) {
      this.clock = clock;
      return this;
    }

    /**
     * Where jitter, and the name of this writer in stamps, come from.
     *
     * @param random must be safe for use by several threads
     */
    public Builder random(RandomGenerator random) {
      this.random = random;
      return this;
    }

    private static void requireHostPort(String text) {
      if (!HOST_PORT.matcher(text).matches()) {
        throw new IllegalArgumentException(
            "'" + text + "' is not host:port with a port from 1 to 65535, such as 127.0.0.1:7400");
      }
    }

    private ChannelFactory ownChannels() {
      if (token.isPresent() && tls.isEmpty()) {
        throw new IllegalArgumentException(
            "a token is sent over TLS alone; name the certificate of the cluster's authority");
      }
      return tls.<ChannelFactory>map(files -> new TlsChannels(1, files, token))
          .orElseGet(() -> new PlaintextChannels(1));
    }

    /**
     * Connects to nothing; the first request does.
     *
     * @throws io.capstan.transport.CertificateFileException when a certificate cannot be used
     */
    public CapstanClient build() {
      if (seeds.isEmpty()) {
        throw new IllegalArgumentException("a client needs at least one seed, host:port");
      }
      ChannelFactory factory = channels.orElseGet(this::ownChannels);
      Wiring wiring =
          new Wiring(
              new Wiring.Settings(
                  seeds,
                  new Router.Preference(preferred, zone),
                  clusterId,
                  session,
                  callsUnderWayMax,
                  channels.isEmpty(),
                  nodes),
              factory,
              ticker,
              clock,
              random);
      return new CapstanClient(wiring, deadline);
    }
  }
}
