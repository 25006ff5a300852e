package io.capstan.sim.strong.cluster;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.Intent;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Timers;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.node.ConversionNode;
import io.capstan.server.node.Seams;
import io.capstan.server.node.StrongNode;
import io.capstan.server.node.Substitutes;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.strong.apply.PendingTransactions;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.log.ReplicaEvents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.scheduling.ShardScheduler;
import io.capstan.server.strong.shard.ClusterClock;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.strong.model.Count;
import io.capstan.v1.GetTimeResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One process of a node, from its start until it is killed. */
final class Server {
  private static final Map<String, ServerConfig> CONFIGS = new ConcurrentHashMap<>();
  private static final int PERIOD_MILLIS = 1_000;
  private static final Duration REGION_ROUND_TRIP = Duration.ofMillis(6);

  final Host host;
  final SimulatedProcess process;
  final MembershipView view = new MembershipView();
  final ReplicaRuntime runtime;
  final LocalLogs logs;
  final PeerCalls peers;
  final StrongNode node;

  private final @Nullable ConversionNode conversions;
  private final StrongCluster cluster;
  private final List<Runnable> connections = new ArrayList<>();

  Server(Host host, StrongCluster cluster, ClusterMetadata metadata, SplittableRandom random) {
    this.host = host;
    this.cluster = cluster;
    process = new SimulatedProcess(cluster.events, random.split(), cluster.verdict::failed);
    view.advance(metadata);
    ConversionObserver observer = cluster.conversions();
    Substitutes substitutes =
        observer == null
            ? cluster.substitutes
            : cluster.substitutes.andThen(observer.substitutes(host, process));
    Seams seams =
        new Seams(
            cluster.events::nowNanos,
            Timers.on(process),
            () -> Instant.ofEpochMilli(host.clock().millis()),
            random,
            new NoFiles(),
            0,
            substitutes);
    runtime = runtime(seams);
    logs = new LocalLogs(this, cluster);
    peers = new PeerCalls(this, cluster);
    view.fetchBy(epoch -> peers.latest().exceptionally(unreachable -> view.get()));
    var machine =
        new StrongNode.Machine(
            seams,
            runtime,
            cluster.substitutes.strongRows(host.store()),
            logs::applyingWith,
            process,
            process,
            cluster.metrics);
    if (observer == null) {
      node =
          new StrongNode(CONFIGS.computeIfAbsent(host.id(), Server::config), view, machine, peers);
      conversions = null;
    } else {
      var wiring = new ConvertingServer(this, cluster, peers);
      node = wiring.node(machine, host.eventualDisk());
      conversions = node.startConversions(wiring.context(), substitutes, observer.batchRows());
    }
    view.listen(state -> process.execute(this::followMetadata));
    var unused =
        process.scheduleWithFixedDelay(
            this::runPeriodicTasks,
            random.nextInt(PERIOD_MILLIS),
            PERIOD_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  static ServerConfig config(String id, String... flags) {
    return ServerConfig.ofFlags(
        Stream.concat(
                Stream.of(flags),
                Stream.of(
                    "--node-id=" + id,
                    "--cluster-id=simulated",
                    "--initial-nodes=" + id + "=127.0.0.1:1",
                    "--directory=/simulated"))
            .toList());
  }

  private ReplicaRuntime runtime(Seams seams) {
    Executor workers = Flushes.afterEach(process);
    // A peer confirms every reading, so that the whole error of a clock reaches the shards.
    var clocks =
        new PeerClocks(
            () -> List.of("peer"),
            peer -> CompletableFuture.completedFuture(seams.clock().millis()),
            seams.clock(),
            seams.ticker(),
            process);
    view.measureBy(clocks.roundTrips());
    return new ReplicaRuntime(
        seams.ticker(),
        seams.clock(),
        process,
        workers,
        seams.random(),
        ReplicaEvents.NONE,
        LogDisk.SYSTEM,
        new ClusterClock(seams.clock(), clocks, view, seams.ticker()),
        ShardScheduler.confinedTo(seams.ticker(), process, workers),
        new DiskStalls(),
        roundTrips());
  }

  /** Reports other regions as just distant enough for rounds and entries to overlap. */
  private RoundTrips roundTrips() {
    RoundTrips distances = new RoundTrips();
    for (Node peer : view.get().nodes()) {
      if (!peer.getRegion().equals(view.get().regionOf(host.id()))) {
        distances.record(peer.getId(), REGION_ROUND_TRIP.toNanos());
      }
    }
    return distances;
  }

  void learn(ClusterMetadata metadata) {
    if (metadata.getEpoch() > view.get().epoch()) {
      view.advance(metadata);
    }
  }

  private void followMetadata() {
    logs.leaveRetired();
    node.followMetadata();
  }

  void runPeriodicTasks() {
    cluster.metadata().notifyOfChanges(host);
    runtime.replies().execute(node::runPeriodicTasks);
    if (runtime.random().nextBoolean()) {
      host.store().flush();
    }
  }

  /** Opens a pipeline of the real gRPC service, and returns the receiver of its request frames. */
  Consumer<RequestFrame> openPipeline(Consumer<ResponseFrame> responses) {
    return node.data().pipeline(new ResponseStream(responses, cluster.verdict))::onNext;
  }

  ConversionNode conversions() {
    return Objects.requireNonNull(conversions);
  }

  GetTimeResponse time() {
    return GetTimeResponse.newBuilder().setMillis(runtime.shardClock().millis()).build();
  }

  /** Registers the reset of a connection. */
  void onKill(Runnable reset) {
    connections.add(reset);
  }

  void kill() {
    cluster.verdict.count(Count.RESERVATIONS, node.reservations().grants());
    cluster.verdict.count(Count.EXPIRED_RESERVATIONS, node.reservations().expiries());
    cluster.verdict.count(Count.LOCAL_SNAPSHOT_READS, node.localSnapshotReads());
    process.kill();
    connections.forEach(Runnable::run);
  }

  /** Returns the indexes of this node's replica of a shard, by keyspace incarnation. */
  Map<Integer, IndexHead> indexes(int shard) {
    return node.shards().find(shard).map(local -> local.applier().indexes()).orElse(Map.of());
  }

  List<Intent> intents(int shard) {
    ShardReplica replica = node.shards().replica(shard);
    return replica == null
        ? List.of()
        : List.copyOf(replica.rows().transactions().locks().intents());
  }

  private boolean hasBuiltIndexes(int shard, Keyspace keyspace) {
    IndexHead head =
        indexes(shard).getOrDefault(keyspace.getIncarnation(), IndexHead.getDefaultInstance());
    return head.getConfig()
            .getSettings()
            .getIndexesList()
            .equals(keyspace.getIndexes().getIndexesList())
        && IndexHeads.building(head) == 0;
  }

  Optional<String> unfinished() {
    for (Shard shard : view.get().shards()) {
      ShardReplica replica = node.shards().replica(shard.getId());
      if (replica != null) {
        PendingTransactions pending = replica.rows().transactions();
        if (pending.locks().count() > 0 || !pending.commits().isEmpty()) {
          return Optional.of(
              "shard %d on %s has %d intents and %d commit records"
                  .formatted(
                      shard.getId(), host.id(), pending.locks().count(), pending.commits().size()));
        }
        if (!view.get().metadata().getKeyspacesList().stream()
            .allMatch(keyspace -> hasBuiltIndexes(shard.getId(), keyspace))) {
          return Optional.of(
              "shard %d on %s lacks the current indexes".formatted(shard.getId(), host.id()));
        }
      }
    }
    return node.reservations().size() == 0
        ? Optional.empty()
        : Optional.of(host.id() + " has reservations");
  }
}
