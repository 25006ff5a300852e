package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Stamper;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.coordinator.admission.InFlight;
import io.capstan.server.coordinator.admission.RequestAccounting;
import io.capstan.server.coordinator.admission.RequestRates;
import io.capstan.server.coordinator.admission.SlowRequests;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.coordinator.eventual.GuardedStamps;
import io.capstan.server.coordinator.eventual.StalenessChecks;
import io.capstan.server.coordinator.eventual.WriteStamps;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.snapshot.LocalSnapshots;
import io.capstan.server.coordinator.snapshot.SnapshotCoordinator;
import io.capstan.server.coordinator.snapshot.SnapshotParticipant;
import io.capstan.server.coordinator.strong.StrongOperations;
import io.capstan.server.coordinator.strong.StrongReads;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.coordinator.transaction.Participant;
import io.capstan.server.coordinator.transaction.Resolver;
import io.capstan.server.coordinator.transaction.RunningAttempts;
import io.capstan.server.coordinator.transaction.TransactionCoordinator;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.QuorumOperations;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.Placements;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.cache.BoundedRowCache;
import io.capstan.server.storage.cache.CachedRowStore;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.storage.files.DiskReserve;
import io.capstan.server.storage.files.FakeDisk;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.server.strong.apply.ChangeWaiters;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.server.testing.FormedClusters;
import io.capstan.v1.Node;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestContext;
import io.capstan.version.LogVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * A coordinator on {@code n1} of a cluster of two nodes with two shards, both on both nodes, over
 * fake logs and rows in memory. The keyspace {@code strong} has incarnation 1.
 */
public final class OneNode {
  /** Room for one large operation. */
  public static final int IN_FLIGHT_BYTES = 2 << 20;

  public static final String CLUSTER = "demo";
  public static final long START_MILLIS = 1_000_000_000_000L;
  private static final long DISK_BYTES = 1000;

  public final FakeShard shard = new FakeShard();
  public final Coordinator coordinator;
  final StrongOperations strong;

  /** The coordinator's cluster metadata, which a test may replace. */
  public ClusterMetadata metadata = formed("n1", "n2");

  private volatile ClusterState lastState = new ClusterState(metadata);

  /** The keyspaces whose drop the shards have applied. */
  public final Set<Integer> dropped = new HashSet<>();

  public final Map<Integer, ShardReplica> replicas = new HashMap<>();
  final Metrics metrics = new Metrics();
  private final FakeDisk disk = new FakeDisk(DISK_BYTES);
  private final ManualScheduler diskChecks = new ManualScheduler();
  private final RowStore rows =
      new CachedRowStore(new MemoryRowStore(), new BoundedRowCache(4 << 20));

  /** The replicas of EVENTUAL slices. */
  public final FakeReplica n1 = new FakeReplica();

  public final FakeReplica n2 = new FakeReplica();
  private final Map<String, FakeReplica> peers = Map.of("n1", n1, "n2", n2);

  /** The true time, without this node's clock error. */
  public long nowMillis = START_MILLIS;

  /** How far this node's wall clock is ahead. */
  public long clockErrorMillis;

  /** The nodes that this one compares its clock with. */
  final Set<String> compared = new HashSet<>();

  /** The executor of STRONG reads. */
  public Executor readers = Runnable::run;

  /** The number of tasks submitted to the workers. */
  final AtomicInteger workersTasks = new AtomicInteger();

  /** The number of times that this node has read its wall clock. */
  final AtomicInteger clockReads = new AtomicInteger();

  /** The metadata against which completed operations check their placement. */
  public final MembershipView view = new MembershipView();

  private final Placements placements = new Placements(view, Runnable::run);
  private final ManualScheduler clockRounds = new ManualScheduler();
  private final InstantSource clock = this::now;

  public OneNode() {
    this(new RequestRates(0, Map.of(), Ticker.system()));
  }

  public OneNode(RequestRates rates) {
    for (int id = 0; id < 2; id++) {
      replicas.put(
          id,
          new ShardReplica(
              metadata.getShards(id),
              shard,
              new ShardRows(rows, new ShardKeys(id), dropped::contains, new ChangeWaiters())));
    }
    DiskGuard guard =
        new DiskGuard(
            disk,
            Path.of("data"),
            new DiskReserve(5, 0),
            Duration.ofSeconds(1),
            () -> 0,
            diskChecks);
    strong = strong(guard);
    coordinator =
        new Coordinator(
            this::state,
            placements,
            guard,
            rates,
            new RequestAccounting(
                this::state,
                new InFlight(IN_FLIGHT_BYTES, Duration.ZERO, Ticker.system()),
                rates,
                metrics,
                SlowRequests.off(),
                Tracing.OFF,
                Ticker.system()),
            strong,
            eventual(),
            Ticker.system());
  }

  private StrongOperations strong(DiskGuard guard) {
    Ticker ticker = Ticker.system();
    LockWaits waits = new LockWaits(ticker, Timers.system(), Runnable::run);
    Leaders leaders = new Leaders("n1", id -> "n1");
    RunningAttempts running = new RunningAttempts();
    Participant local =
        new Participant(
            replicas::get, leaders, running, waits, guard, clock, Timers.system(), Runnable::run);
    Resolver resolver = new Resolver(this::state, replicas::get, leaders, local, ticker);
    LongSupplier ids = new AtomicLong()::incrementAndGet;
    var readViews =
        new SnapshotParticipant(
            this::state,
            replicas::get,
            leaders,
            () -> true,
            ticker,
            Timers.system(),
            Runnable::run,
            ids);
    return new StrongOperations(
        "n1",
        replicas::get,
        new StrongReads("n1", task -> readers.execute(task), clock, Timers.system(), waits),
        waits,
        new TransactionCoordinator(leaders, local, running, resolver, waits, ticker, 0),
        new SnapshotCoordinator(
            leaders,
            readViews,
            new LocalSnapshots(replicas::get, leaders, ticker, Timers.system(), Runnable::run),
            clock,
            ticker,
            Timers.system(),
            ids),
        ticker);
  }

  /** Creates the EVENTUAL operations, with replicas on n1 and n2. */
  private EventualOperations eventual() {
    ScheduledExecutorService timers = Threads.scheduler("test-timer");
    FakeReplica self = n1;
    // Time passes only while a replica is mute, so that a busy machine cannot trigger a hedge.
    long startNanos = Ticker.system().nanos();
    Ticker whileMute = () -> n1.isMute() || n2.isMute() ? Ticker.system().nanos() : startNanos;
    QuorumOperations quorum =
        new QuorumOperations(
            node -> Optional.ofNullable(peers.get(node)),
            new HintStore(self.store, self.writer(), 100, 1 << 20, () -> true),
            whileMute,
            timers,
            Duration.ofMillis(5),
            new RoundTrips(),
            incarnation -> state().eventual(incarnation).getLinearizableRegister());
    PeerClocks clocks =
        new PeerClocks(
            () -> List.copyOf(compared),
            node -> CompletableFuture.completedFuture(nowMillis),
            clock,
            () -> 0L,
            clockRounds);
    ClockSkew skew = new ClockSkew(clocks, Duration.ofSeconds(5), Duration.ofSeconds(30));
    WriteStamps stamps = new GuardedStamps(skew, new Stamper(Randoms.seeded(1)));
    return new EventualOperations(
        "n1",
        placements,
        quorum,
        skew,
        stamps,
        new StalenessChecks(placements, quorum, skew, Ticker.system(), this::work, 0),
        new RoundTrips(),
        Ticker.system(),
        this::work,
        timers,
        32 << 20);
  }

  private void work(Runnable task) {
    workersTasks.incrementAndGet();
    task.run();
  }

  private Instant now() {
    clockReads.incrementAndGet();
    return Instant.ofEpochMilli(nowMillis + clockErrorMillis);
  }

  /** Returns the coordinator's current view of the cluster. */
  public ClusterState state() {
    ClusterState state = lastState;
    if (!state.metadata().equals(metadata)) {
      state = new ClusterState(metadata);
      lastState = state;
    }
    return state;
  }

  /** Returns a cluster in which each node replicates everything. Only n1 and n2 are reachable. */
  public static ClusterMetadata formed(String... nodes) {
    return FormedClusters.of(bootstrap(nodes));
  }

  public static Bootstrap bootstrap(String... nodes) {
    return Bootstrap.newBuilder()
        .setClusterId(CLUSTER)
        .addAllNodes(Stream.of(nodes).map(OneNode::node).toList())
        .setStrongShards(2)
        .setReplication(nodes.length)
        .build();
  }

  private static Node node(String id) {
    return Node.newBuilder()
        .setId(id)
        .setIncarnation("d-" + id)
        .setAddress(id + ":7400")
        .setZone("z")
        .setWeight(100)
        .build();
  }

  public void change(MetadataCommand command) {
    metadata = run(metadata, command);
  }

  private static ClusterMetadata run(ClusterMetadata state, MetadataCommand command) {
    return MetadataTransition.apply(state, command).getMetadata();
  }

  /** Lets this node compare its clock with others. */
  public void compareClocks(String... others) {
    compared.addAll(List.of(others));
    clockRounds.tick();
  }

  /** Makes n2 appear reachable, but refuse all requests. */
  public void failPeer() {
    n2.failing(true);
  }

  public void fillDisk() {
    disk.free(0);
    diskChecks.tick();
  }

  public void emptyDisk() {
    disk.free(DISK_BYTES);
    diskChecks.tick();
  }

  /** The node's metrics, in the text format of Prometheus. */
  public String scrape() {
    return metrics.scrape();
  }

  /** Stores a row directly in the shard that owns its key. */
  public void row(String key, byte[] value) {
    row(key, value, 0);
  }

  /** Stores an expiring row directly in the shard that owns its key. */
  public void row(String key, byte[] value, long expiryMillis) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    int shardId = shardOf(bytes);
    byte[] diskKey = new ShardKeys(shardId).row(1, bytes).toBytes();
    Row row = new Row(0, expiryMillis, new LogVersion(7, 0), ByteString.copyFrom(value));
    rows.write(new RowStore.Batch().put(diskKey, RowCodec.encode(diskKey, row)));
  }

  private int shardOf(ByteString key) {
    ClusterState state = new ClusterState(metadata);
    return state.shardOf(state.keyspace("strong", 0), key.toByteArray()).getId();
  }

  /** Sets the time of every shard, as a tick would. */
  public void shardTime(long millis) {
    RowStore.Batch batch = new RowStore.Batch();
    AppliedRecord record =
        AppliedRecord.newBuilder().setTerm(3).setIndex(42).setShardTimeMillis(millis).build();
    for (int id : replicas.keySet()) {
      byte[] key = new ShardKeys(id).applied().toBytes();
      batch.put(key, RecordCodec.encode(key, record));
    }
    rows.write(batch);
  }

  /** Overwrites a row with garbage. */
  public void damage(String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    int shardId = shardOf(bytes);
    byte[] diskKey = new ShardKeys(shardId).row(1, bytes).toBytes();
    rows.write(new RowStore.Batch().put(diskKey, new byte[20]));
  }

  /** Closes the row store, as a node does before reopening it. */
  void closeRows() {
    rows.close();
  }

  public OperationResponse execute(OperationHeader.Builder header, Operation operation) {
    return execute(RequestContext.getDefaultInstance(), header, operation);
  }

  OperationResponse execute(
      RequestContext context, OperationHeader.Builder header, Operation operation) {
    OperationRequest request =
        new OperationRequest(context, header.build(), operation, "", Long.MAX_VALUE);
    return coordinator.execute(request).toCompletableFuture().join();
  }

  public Outcome outcome(Operation operation) {
    return execute(header(), operation).outcome();
  }

  public static OperationHeader.Builder header() {
    return OperationHeader.newBuilder().setKeyspace("strong");
  }
}
