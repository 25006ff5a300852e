package io.capstan.server.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.ReportVoters;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.placement.GroupMoves;
import io.capstan.server.cluster.placement.PlacedGroups;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.FakePeers;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.strong.apply.LogHolds;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.log.LogSize;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.log.ReplicaEvents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.raft.Leadership;
import io.capstan.server.strong.raft.PlainRatis;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.RaftNetwork.Kind;
import io.capstan.server.strong.raft.RaftNetwork.Message;
import io.capstan.server.strong.raft.host.GroupSpec;
import io.capstan.server.strong.raft.host.PurgeLimits;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.transport.UnusedPorts;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One node of a {@link MoveExplorer}: the product's Raft host, move driver and log holds around an
 * in-memory state machine. It writes whenever it believes that it leads.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class ExploredNode implements PurgeLimits, LogHolds.Progress {
  private static final long TICK_MILLIS = 20;
  private static final int ENTRY_BYTES = 200;
  private static final RaftSettings SETTINGS = settings();

  /** Keeps peer ids unique in this process, because Ratis names its threads after them. */
  private static final AtomicLong DISKS = new AtomicLong();

  final RaftPeerSpec spec;
  final ExploredLog.Replica replica;
  final MembershipView view = new MembershipView();

  private final MoveExplorer explorer;
  private final Path directory;
  private final MetadataGroup metadata =
      new MetadataGroup(view, new FakePeers(), Duration.ofSeconds(10), Timers.system());
  private final LogHolds holds = new LogHolds(Ticker.system());
  private final AtomicLong writes = new AtomicLong();
  private final AtomicBoolean swapping = new AtomicBoolean();
  private final Predicate<Message> whileDown;
  private volatile @Nullable Running running;

  private record Running(RaftHost host, ScheduledExecutorService threads) {}

  ExploredNode(MoveExplorer explorer, String id, Path directory) {
    this.explorer = explorer;
    this.directory = directory;
    this.spec =
        new RaftPeerSpec(id, "d" + DISKS.incrementAndGet(), "127.0.0.1:" + UnusedPorts.one());
    this.replica = explorer.log.new Replica();
    this.whileDown = message -> message.from().equals(id) || message.to().equals(id);
    metadata.open(explorer);
    explorer.network.drop(whileDown);
  }

  private static RaftSettings settings() {
    RaftSettings.Log log = RaftSettings.defaults().log();
    Duration min = Duration.ofMillis(250);
    Duration max = Duration.ofMillis(500);
    return RaftSettings.defaults()
        .withElections(new RaftSettings.Elections(min, max, min, max))
        .withLog(
            new RaftSettings.Log(
                64 << 10,
                4096,
                log.cachedSegmentsMax(),
                log.cachedBytesMax(),
                new LogSize(4096, 1000),
                new LogSize(8192, 1000)));
  }

  String id() {
    return spec.nodeId();
  }

  boolean isRunning() {
    return running != null;
  }

  Optional<RaftGroup> group() {
    return Optional.ofNullable(running).flatMap(now -> now.host().group(explorer.lineage));
  }

  synchronized void start() throws IOException {
    if (running != null) {
      return;
    }
    ScheduledExecutorService threads =
        new ScheduledThreadPoolExecutor(
            4, Threads.daemon("explored-" + id()), new ThreadPoolExecutor.DiscardPolicy());
    ReplicaRuntime runtime =
        new ReplicaRuntime(
            Ticker.system(),
            Clocks.system(),
            threads,
            threads,
            Randoms.system(),
            ReplicaEvents.NONE,
            LogDisk.SYSTEM);
    RaftHost host =
        new RaftHost(1, spec, directory, SETTINGS, replica, explorer.network.transport(), runtime);
    host.start();
    running = new Running(host, threads);
    explorer.network.restore(whileDown);
    PlacedGroups placed =
        new PlacedGroups(id(), host, metadata, lineage -> Optional.empty(), lineage -> {}, threads);
    GroupMoves moves = new GroupMoves(id(), host, view, metadata, Ticker.system(), threads);
    repeat(threads, () -> runHousekeeping(host, placed, moves));
    repeat(threads, () -> fetchSnapshot(host));
    repeat(threads, this::write);
  }

  /** Cuts the node off at once, as a crash does. {@link #stop} has to follow. */
  void crash() {
    explorer.network.restore(whileDown);
    explorer.network.drop(whileDown);
  }

  synchronized void stop() throws IOException, InterruptedException {
    Running now = running;
    if (now != null) {
      running = null;
      crash();
      now.threads().shutdown();
      assertTrue(now.threads().awaitTermination(1, TimeUnit.MINUTES));
      now.host().close();
    }
  }

  private void repeat(ScheduledExecutorService threads, Callable<?> task) {
    Runnable guarded =
        () -> {
          try {
            task.call();
          } catch (Exception e) { // the node's housekeeping retries too
            explorer.trace(id() + " failed, and retries: " + e);
          }
        };
    var unused = threads.scheduleWithFixedDelay(guarded, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  private boolean runHousekeeping(RaftHost host, PlacedGroups placed, GroupMoves moves)
      throws IOException {
    ClusterState state = view.get();
    Shard shard = state.shard(0);
    host.reopen(() -> {});
    if (ClusterState.participates(shard, id())) {
      var unused =
          state.hasMoved(explorer.lineage)
              ? host.openToJoin(explorer.lineage)
              : host.open(new GroupSpec(explorer.lineage, explorer.specs(shard.getReplicasList())));
    }
    if (!explorer.cutOff.contains(id())) {
      placed.run(state);
    }
    if (explorer.moving && explorer.fixed) {
      moves.run();
    } else if (explorer.moving) {
      group().filter(RaftGroup::leads).ifPresent(leader -> swap(leader, shard));
    }
    holds.follow(this);
    if (explorer.purging) {
      host.purgeLogs(this);
    }
    return true;
  }

  /** Moves as release 2 did: replaces a voter in a single step. */
  private void swap(RaftGroup leader, Shard shard) {
    List<String> planned = shard.getPlannedReplicasList();
    Leadership leadership = leader.leadership();
    if (planned.isEmpty() || !leadership.previous().isEmpty()) {
      return;
    }
    if (!planned.contains(id())) {
      leader.handOver(planned::contains);
    } else if (swapping.compareAndSet(false, true)) {
      ReportVoters report =
          ReportVoters.newBuilder()
              .setLineage(explorer.lineage)
              .setTerm(leadership.term())
              .setNumber(writes.incrementAndGet())
              .addAllVoters(leadership.current().stream().map(RaftPeerSpec::nodeIdOf).toList())
              .build();
      var unused =
          metadata
              .propose(MetadataCommand.newBuilder().setReportVoters(report).build())
              .thenCompose(done -> PlainRatis.setVoters(leader, explorer.specs(planned)))
              .whenComplete((done, failure) -> swapping.set(false));
    }
  }

  private boolean fetchSnapshot(RaftHost host) throws IOException {
    if (group().filter(RaftGroup::isClosed).filter(host::hasSnapshot).isPresent()) {
      host.install(explorer.lineage);
    }
    Optional<ExploredNode> source = group().flatMap(RaftGroup::snapshotSource).map(explorer::node);
    if (source.isEmpty()) {
      return false;
    }
    explorer.snapshotRequested(source.get().id());
    AtomicReference<ExploredLog.Snapshot> snapshot =
        new AtomicReference<>(ExploredLog.Snapshot.EMPTY);
    source
        .get()
        .holds
        .begin(
            0,
            id(),
            () ->
                snapshot.updateAndGet(none -> source.get().replica.snapshot()).position().index());
    LockSupport.parkNanos(explorer.transferTime.toNanos());
    if (explorer.network.drops(new Message(Kind.SNAPSHOT, source.get().id(), id()))
        || Objects.requireNonNull(snapshot.get()).position().index() < 0) {
      group().ifPresent(RaftGroup::snapshotFailed);
      return false;
    }
    replica.receive(snapshot.get());
    host.install(explorer.lineage);
    return true;
  }

  private boolean write() throws InterruptedException {
    Optional<RaftGroup> leader = group().filter(RaftGroup::leads);
    if (leader.isEmpty() || !explorer.writing) {
      return false;
    }
    String payload = id() + "-" + writes.incrementAndGet();
    byte[] entry = (payload + " ".repeat(ENTRY_BYTES)).getBytes(UTF_8);
    try {
      leader
          .get()
          .submit(entry)
          .thenRun(() -> explorer.log.acknowledge(payload))
          .toCompletableFuture()
          .get(100, TimeUnit.MILLISECONDS);
      return true;
    } catch (ExecutionException | TimeoutException unknown) {
      return false;
    }
  }

  @Override
  public void flushRows() {}

  @Override
  public long rowBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public long held(long lineage) {
    return holds.lowest(0);
  }

  @Override
  public long committed(int shard, String node) {
    return group().filter(RaftGroup::running).flatMap(group -> group.committedOn(node)).orElse(-1L);
  }

  @Override
  public long goal(int shard, String node) {
    return group()
        .filter(group -> group.hasVoterOn(node))
        .map(group -> group.applied().index())
        .orElse(Long.MAX_VALUE);
  }
}
