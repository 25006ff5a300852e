package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.log.LogApplier;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.log.ReplicaEvents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.raft.host.GroupSpec;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.strong.request.PeerFreshness;
import io.capstan.server.strong.request.PeerTerms;
import io.capstan.server.strong.request.TermCheckHandler;
import io.capstan.server.testing.Await;
import io.capstan.transport.UnusedPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three nodes of one Raft group in this process, each with a disk that outlives it. */
public final class RaftCluster implements AutoCloseable {
  public static final long FINGERPRINT = 0xCA95;
  public static final String CLUSTER_ID = "test";
  public static final long LINEAGE = 7;

  /** A transport for shards that serve no follower reads. */
  public static final PeerFreshness NO_PROBES =
      (node, request) -> CompletableFuture.failedFuture(new AssertionError(node));

  private static final RaftSettings SETTINGS =
      RaftSettings.defaults()
          .withElections(
              new RaftSettings.Elections(
                  Duration.ofMillis(300),
                  Duration.ofMillis(600),
                  Duration.ofMillis(150),
                  Duration.ofMillis(300)));

  private static final RaftSettings.Elections STABLE =
      new RaftSettings.Elections(
          Duration.ofSeconds(10),
          Duration.ofSeconds(20),
          Duration.ofMillis(300),
          Duration.ofSeconds(1));

  private final Path directory;
  private final Map<String, Node> nodes;
  private final GroupSpec group;
  private final ScheduledExecutorService timers = Threads.scheduler("test-timers");
  private final ExecutorService replies = Threads.fixed("test-replies", 2);
  private final ExecutorService nodeSteps = Threads.fixed("test-nodes", 3);
  final AtomicLong syncNanos = new AtomicLong();
  private final ReplicaRuntime runtime = runtime(LogDisk.SYSTEM);

  /** One node; not running at first. */
  public static final class Node {
    public final RaftPeerSpec spec;
    public final Path storage;
    public final Disk disk = new Disk();
    private final Map<Long, Disk> otherDisks = new ConcurrentHashMap<>();
    public volatile LogDisk logDisk = LogDisk.SYSTEM;
    public volatile DiskStalls stalls = new DiskStalls();
    public RaftSettings settings = SETTINGS;
    public RaftTransport transport = RaftTransport.plaintext();
    public Optional<RaftHost> host = Optional.empty();

    Node(RaftPeerSpec spec, Path storage) {
      this.spec = spec;
      this.storage = storage;
    }

    /** The rows of a group that this node is in. */
    public Disk disk(long lineage) {
      return lineage == LINEAGE ? disk : otherDisks.computeIfAbsent(lineage, another -> new Disk());
    }

    public RaftGroup group() {
      return host.flatMap(running -> running.group(LINEAGE)).orElseThrow();
    }
  }

  public RaftCluster(Path directory) {
    this.directory = directory;
    nodes =
        IntStream.rangeClosed(1, 3)
            .mapToObj(number -> node("n" + number, directory))
            .collect(Collectors.toMap(node -> node.spec.nodeId(), Function.identity()));
    group = new GroupSpec(LINEAGE, nodes.values().stream().map(node -> node.spec).toList());
  }

  private static Node node(String id, Path directory) {
    String address = "127.0.0.1:" + UnusedPorts.one();
    return new Node(new RaftPeerSpec(id, "d1", address), directory.resolve(id));
  }

  private ReplicaRuntime runtime(LogDisk logDisk) {
    return new ReplicaRuntime(
        Ticker.system(),
        Clocks.system(),
        timers,
        replies,
        Randoms.system(),
        new ReplicaEvents() {
          @Override
          public void logSynced(long nanos) {
            syncNanos.addAndGet(nanos);
          }
        },
        logDisk);
  }

  public ReplicaRuntime runtime() {
    return runtime;
  }

  /**
   * Configures a quick first election, after which a stall of the machine does not change the
   * leader. Must be called before the nodes start. Unsuitable for tests that need a failover.
   */
  public RaftCluster withStableLeader() {
    for (Node node : nodes.values()) {
      node.settings = node.settings.withElections(STABLE);
    }
    return this;
  }

  public RaftCluster startAll(Function<Disk, LogApplier> appliers) {
    if (nodes.values().stream().allMatch(node -> node.settings.elections().equals(STABLE))) {
      startWithOneCandidate(appliers);
    } else {
      onAll(id -> start(id, appliers));
    }
    return this;
  }

  /** Starts a random candidate after its voters, because a lost election costs a long timeout. */
  private void startWithOneCandidate(Function<Disk, LogApplier> appliers) {
    String candidate = "n" + runtime.random().nextInt(1, 4);
    onAll(id -> {
      if (!id.equals(candidate)) {
        start(id, appliers, campaigningAfter(STABLE.max(), id));
      }
    });
    start(candidate, appliers, campaigningAfter(Duration.ofMillis(10), candidate));
  }

  private RaftSettings campaigningAfter(Duration delay, String id) {
    return node(id)
        .settings
        .withElections(new RaftSettings.Elections(STABLE.min(), STABLE.max(), delay, delay));
  }

  /** Runs a step on all nodes in parallel, because the steps mostly wait. */
  private void onAll(Consumer<String> step) {
    CompletableFuture.allOf(
            nodes.keySet().stream()
                .map(id -> CompletableFuture.runAsync(() -> step.accept(id), nodeSteps))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  public RaftCluster startAll() {
    return startAll(Disk::counter);
  }

  public Node start(String id) {
    return start(id, Disk::counter);
  }

  public Node start(String id, Function<Disk, LogApplier> appliers) {
    return start(id, appliers, node(id).settings);
  }

  private Node start(String id, Function<Disk, LogApplier> appliers, RaftSettings settings) {
    Node node = node(id);
    RaftHost host = host(node, settings, appliers);
    try {
      host.start();
      host.open(group);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    node.host = Optional.of(host);
    return node;
  }

  /** Starts another node, whose replica can be added to the voters. */
  public Node startNewcomer(String id) throws IOException {
    Node node = node(id, directory);
    node.settings = node("n1").settings;
    RaftHost host = host(node, node.settings, Disk::counter);
    host.start();
    var unused = host.openToJoin(LINEAGE);
    node.host = Optional.of(host);
    nodes.put(id, node);
    return node;
  }

  public RaftHost host(Node node, RaftSettings settings, Function<Disk, LogApplier> appliers) {
    ReplicaRuntime own = runtime(() -> node.logDisk.beforeSync());
    node.stalls = own.diskStalls();
    RaftHost host =
        new RaftHost(
            FINGERPRINT,
            node.spec,
            node.storage,
            settings,
            lineage -> appliers.apply(node.disk(lineage)),
            node.transport,
            own);
    host.compareDiskWith(
        () -> group.peers().stream().filter(peer -> !peer.equals(node.spec)).toList());
    return host;
  }

  public RaftSettings settings() {
    return SETTINGS;
  }

  public GroupSpec spec() {
    return group;
  }

  public void stop(String id) {
    Node node = node(id);
    node.host.ifPresent(host -> {
      try {
        host.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });
    node.host = Optional.empty();
  }

  /** Makes both followers fail on the same entry, so that both stop before the leader notices. */
  public void stopOthersAtOnce(Node leader) {
    List<Node> others = running().filter(node -> node != leader).toList();
    others.forEach(node -> node.disk.poison("poison"));
    if (submit("poison") instanceof CapstanException failure) {
      throw failure;
    }
    Await.until(
        "the others are gone", () -> others.stream().allMatch(node -> node.group().isClosed()));
  }

  public Node node(String id) {
    return Optional.ofNullable(nodes.get(id)).orElseThrow();
  }

  public Stream<Node> running() {
    return nodes.values().stream().filter(node -> node.host.isPresent());
  }

  public Node awaitLeader() {
    return awaitNode("a running node leads", this::leader);
  }

  /** Returns the first node that a search finds. A second search could fall into an election. */
  private static Node awaitNode(String what, Supplier<Optional<Node>> search) {
    AtomicReference<Optional<Node>> found = new AtomicReference<>(Optional.empty());
    Await.until(
        what,
        () -> {
          Optional<Node> node = search.get();
          found.set(node);
          return node.isPresent();
        });
    return Objects.requireNonNull(found.get()).orElseThrow();
  }

  private Optional<Node> leader() {
    return running().filter(node -> node.group().refusal() == null).findFirst();
  }

  public Node awaitFollower() {
    return awaitNode("the follower knows its leader", () -> leader().flatMap(this::followerOf));
  }

  private Optional<Node> followerOf(Node leader) {
    return running()
        .filter(node -> node != leader)
        .findFirst()
        .filter(node -> node.group().leaderNodeId().equals(leader.spec.nodeId()));
  }

  /** Submits an entry to the current leader, and retries after definite failures. */
  public Object submit(String entry) {
    for (int attempt = 0; ; attempt++) {
      CompletableFuture<Object> submitted =
          awaitLeader()
              .group()
              .submit(entry.getBytes(StandardCharsets.UTF_8))
              .toCompletableFuture();
      Object outcome = submitted.<Object>handle((r, e) -> e == null ? r : e).join();
      boolean again = outcome instanceof CapstanException failure && failure.failure().definite();
      if (!again || attempt == 100) {
        return outcome;
      }
    }
  }

  public long inSeconds(int seconds) {
    return runtime.ticker().nanos() + Duration.ofSeconds(seconds).toNanos();
  }

  /** Returns an in-process transport for leadership confirmation. Calls to stopped nodes fail. */
  public PeerTerms peers() {
    return (nodeId, request) ->
        node(nodeId)
            .host
            .map(host -> new TermCheckHandler(host, CLUSTER_ID).answer(request))
            .map(CompletableFuture::completedStage)
            .orElseGet(() ->
                CompletableFuture.<TermCheckResponse>failedStage(
                    new IOException(nodeId + " is down")));
  }

  public List<String> entries(String id) {
    return node(id).disk.entries();
  }

  @Override
  public void close() {
    onAll(this::stop);
    nodeSteps.shutdownNow();
    timers.shutdownNow();
    replies.shutdownNow();
  }
}
