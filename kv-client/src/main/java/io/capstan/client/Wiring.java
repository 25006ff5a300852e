package io.capstan.client;

import io.capstan.client.contention.HotKeys;
import io.capstan.client.retry.Cluster;
import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.ClusterViews;
import io.capstan.client.routing.Leaders;
import io.capstan.client.routing.Locality;
import io.capstan.client.routing.NodeHealth;
import io.capstan.client.routing.NodeHealths;
import io.capstan.client.routing.RegionProbes;
import io.capstan.client.routing.Router;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.Stamps;
import io.capstan.client.transaction.TransactionRun;
import io.capstan.client.transport.AdminCalls;
import io.capstan.client.transport.BackupCalls;
import io.capstan.client.transport.Nodes;
import io.capstan.client.transport.SeedAgreement;
import io.capstan.client.transport.StreamEvents;
import io.capstan.client.transport.TimeCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Stamper;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.session.SessionToken;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import io.capstan.v1.RequestContext;
import io.capstan.v1.ResponseFrame;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** The composition root of a client, which creates and connects all its components. */
final class Wiring implements AutoCloseable {
  /**
   * Timeout for fetching the cluster view from one node before trying the next. It doubles after
   * each round in which every seed timed out, so that a slow network is not mistaken for a dead
   * cluster.
   */
  private static final Duration VIEW_LIMIT = Duration.ofSeconds(1);

  private static final int VIEW_LIMIT_DOUBLED_MAX = 5;

  private static final long RECONNECT_NANOS = Duration.ofSeconds(1).toNanos();
  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  private final Ticker ticker;
  private final InstantSource clock;
  private final ScheduledExecutorService scheduler = Threads.scheduler("capstan-client-time");

  /** The timers of sweeps and retries, which stop when the client is closed. */
  private final Timers timers;

  /** The timers of timeouts, which still end their stages after the client is closed. */
  private final Timers timeouts;

  private final Settings settings;
  private final ChannelFactory channels;
  private final HeldToken token;
  private final NodeHealths healths;
  private final Locality locality;
  private final Nodes nodes;
  private final SeedAgreement agreement;
  private final AdminCalls adminCalls;
  private final Map<String, Long> reconnected = new ConcurrentHashMap<>();

  /** The number of consecutive view requests that timed out. */
  private final AtomicInteger viewTimeouts = new AtomicInteger();

  private final Leaders leaders = new Leaders();
  private final ClusterViews views;
  private final TimeCalls timeCalls;
  private final RegionProbes probes;
  private final ClusterTime time;
  private final Requests requests;
  private final CrdtWriter crdts;
  private final TransactionRun.Environment transactions;

  /**
   * The settings collected by the builder.
   *
   * @param region the client's region, or an empty string
   * @param ownsChannels whether closing the client also closes the channel factory
   * @param nodes notified when a node stops or resumes responding
   * @param fallback notified when the client first falls back to a seed
   */
  record Settings(
      List<String> seeds,
      boolean seedsOnly,
      Router.Preference preference,
      String region,
      Optional<String> clusterId,
      Duration deadline,
      Optional<SessionToken> session,
      int callsUnderWayMax,
      boolean ownsChannels,
      BiConsumer<String, Boolean> nodes,
      Consumer<String> fallback) {}

  Wiring(
      Settings settings,
      ChannelFactory channels,
      Ticker ticker,
      Optional<Timers> manualTimers,
      InstantSource clock,
      RandomGenerator random) {
    this.settings = settings;
    this.channels = channels;
    this.token = new HeldToken(settings.session());
    this.locality = new Locality(settings.region());
    this.ticker = ticker;
    this.clock = clock;
    this.timers = manualTimers.orElse(Timers.on(scheduler));
    this.timeouts = manualTimers.orElse(Timers.pooled());
    this.crdts = new CrdtWriter(clock, ticker, timers);
    this.transactions = new TransactionRun.Environment(timeouts, clock, random, new HotKeys());
    this.healths = new NodeHealths(ticker, settings.nodes());
    this.nodes =
        new Nodes(
            channels,
            Events::new,
            new Nodes.Fallback(
                settings.seeds(),
                settings.seedsOnly(),
                settings.fallback(),
                this::refreshView,
                ticker,
                timeouts));
    // A silent seed must leave the first request most of its time.
    Duration seedLimit = Collections.min(List.of(VIEW_LIMIT, settings.deadline().dividedBy(4)));
    this.agreement = new SeedAgreement(settings.seeds(), channels, timeouts, seedLimit);
    this.timeCalls = new TimeCalls(nodes);
    this.probes = new RegionProbes(locality, this::ping, ticker, timers, random);
    this.adminCalls = new AdminCalls(nodes, random);
    Router router =
        new Router(leaders, healths, new StreamLoad(nodes), settings.preference(), locality);
    this.views =
        new ClusterViews(
            settings.preference().node().isPresent()
                ? settings.seeds()
                : shuffled(settings.seeds(), random),
            locality,
            this::fetchView,
            this::viewArrived);
    this.time = newClusterTime();
    this.requests =
        new Requests(
            new Cluster(views, leaders, healths, router, nodes, locality),
            token,
            new Stamps(new Stamper(random), clock),
            time,
            ticker,
            timeouts,
            random,
            settings.callsUnderWayMax());
    requests.startSweeps(timers);
  }

  /** Shuffles the seeds (Fisher-Yates), so that clients start at different nodes. */
  private static List<String> shuffled(List<String> seeds, RandomGenerator random) {
    List<String> order = new ArrayList<>(seeds);
    for (int i = order.size() - 1; i > 0; i--) {
      Collections.swap(order, i, random.nextInt(i + 1));
    }
    return order;
  }

  /** Returns an executor that runs each task after a short delay. */
  Executor later() {
    return task -> timers.schedule(RETRY_DELAY, task);
  }

  Timers timeouts() {
    return timeouts;
  }

  Ticker ticker() {
    return ticker;
  }

  InstantSource clock() {
    return clock;
  }

  HeldToken token() {
    return token;
  }

  ClusterViews views() {
    return views;
  }

  AdminCalls adminCalls() {
    return adminCalls;
  }

  ClusterTime time() {
    return time;
  }

  /** Creates an estimate of the cluster's time, which may be used once there is a view. */
  private ClusterTime newClusterTime() {
    return new ClusterTime(
        () -> {
          ClusterView view = Objects.requireNonNull(views.current());
          return timeSources(view).stream()
              .<ClockSurvey.NodeClock>map(
                  node -> () -> timeCalls.millis(view.clusterId(), node.getAddress()))
              .toList();
        },
        clock,
        ticker,
        timeouts,
        later());
  }

  /** Returns the nodes of the client's region if they can outvote a wrong clock, or else all. */
  private List<Node> timeSources(ClusterView view) {
    List<Node> local =
        view.nodes().stream()
            .filter(node -> locality.isLocal(node) && !locality.isSilent(node))
            .toList();
    return local.size() >= 3 ? local : view.nodes();
  }

  private CompletableFuture<?> ping(String address) {
    nodes.reconnectNow(address);
    return timeCalls.ping(address);
  }

  Locality locality() {
    return locality;
  }

  BackupCalls backupCalls() {
    return new BackupCalls(nodes);
  }

  CrdtWriter crdts() {
    return crdts;
  }

  TransactionRun.Environment transactions() {
    return transactions;
  }

  Requests requests() {
    return requests;
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
    requests.close();
    nodes.close();
    if (settings.ownsChannels()) {
      channels.close();
    }
  }

  /** Fetches the view from one node. The first one must agree with the other seeds. */
  private CompletableFuture<GetClusterResponse> fetchView(String address) {
    if (scheduler.isShutdown()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.CLIENT_CLOSED, "the client is closed"));
    }
    return requestView(address)
        .thenCompose(view ->
            views.current() == null && settings.clusterId().isEmpty()
                ? agreement.confirm(address, view)
                : CompletableFuture.completedFuture(view));
  }

  /**
   * Requests the view from one node. Resets gRPC's reconnect backoff, so that an application
   * started long before its cluster does not take minutes to notice it.
   */
  private CompletableFuture<GetClusterResponse> requestView(String address) {
    long now = ticker.nanos();
    Long last = reconnected.get(address);
    if (last == null || now - last >= RECONNECT_NANOS) {
      reconnected.put(address, now);
      nodes.reconnectNow(address);
    }
    int doubled = Math.min(viewTimeouts.get() / settings.seeds().size(), VIEW_LIMIT_DOUBLED_MAX);
    return nodes
        .fetchView(address, VIEW_LIMIT.multipliedBy(1L << doubled))
        .whenComplete((view, failure) -> {
          boolean timedOut =
              view == null && GrpcErrors.fromStatus(failure).failure() == Failure.DEADLINE_EXCEEDED;
          viewTimeouts.updateAndGet(before -> timedOut ? before + 1 : 0);
        });
  }

  private void refreshView() {
    Futures.ignoreFailure(views.refresh());
  }

  private void viewArrived(ClusterView view) {
    String expectedId = settings.clusterId().orElse(view.clusterId());
    if (!view.clusterId().equals(expectedId)) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          "cluster "
              + view.clusterId()
              + " responded, but cluster "
              + expectedId
              + " was expected");
    }
    token.bindTo(view.newSession());
    nodes.viewArrived(view.toProto());
    locality.viewArrived(view);
    probes.viewArrived(view);
    leaders.viewChanged();
    leaders.retain(view.layout());
  }

  private record StreamLoad(Nodes nodes) implements Router.Load {
    @Override
    public int inFlight(String address) {
      return nodes.stream(address).inFlight();
    }

    @Override
    public boolean hasOpenFrame(String address) {
      return nodes.stream(address).hasOpenFrame();
    }

    @Override
    public List<Node> nearest(List<Node> candidates) {
      return nodes.isRelaying()
          ? candidates.stream().filter(node -> nodes.isOneHopAway(node.getAddress())).toList()
          : List.of();
    }
  }

  /** The callbacks of the stream to one address. */
  private final class Events implements StreamEvents {
    private final String address;
    private final NodeHealth health;

    Events(String address) {
      this.address = address;
      this.health = healths.of(address);
    }

    @Override
    public RequestContext context() {
      ClusterView view = views.current();
      return view == null
          ? RequestContext.getDefaultInstance()
          : RequestContext.newBuilder()
              .setClusterId(view.clusterId())
              .setEpoch(view.epoch())
              .setKnowsEventualTags(true)
              .setClusterIncarnation(view.incarnation())
              .build();
    }

    @Override
    public void frameArrived(ResponseFrame frame) {
      health.answered();
      views.epochSeen(frame.getEpoch(), address);
    }
  }
}
