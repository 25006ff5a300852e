package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Blocking;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.conversion.ConversionContext;
import io.capstan.server.config.Limits;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.EventualPath;
import io.capstan.server.coordinator.admission.InFlight;
import io.capstan.server.coordinator.admission.RequestAccounting;
import io.capstan.server.coordinator.admission.RequestRates;
import io.capstan.server.coordinator.admission.SlowRequests;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.frontend.grpc.ClusterDiscovery;
import io.capstan.server.frontend.grpc.KeyValueService;
import io.capstan.server.log.LogAppliers;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.Placements;
import io.capstan.server.metadata.StagedMetadataSnapshot;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.scheduling.WorkerLagProbe;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.storage.files.DiskReserve;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.server.strong.apply.SideloadedFiles;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.migration.MigrationMetadata;
import io.capstan.server.strong.migration.Migrations;
import io.capstan.server.strong.migration.ScanProgress;
import io.capstan.server.strong.raft.host.GroupHost;
import io.capstan.server.strong.request.PeerFreshness;
import io.capstan.server.strong.request.PeerTerms;
import io.capstan.server.strong.request.Reservations;
import io.capstan.server.strong.request.SharedTermChecks;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.strong.shard.ReplicaStates;
import io.capstan.server.strong.shard.ShardHousekeeping;
import io.capstan.server.strong.shard.StagedSnapshots;
import io.capstan.server.transport.Forwarder;
import io.capstan.server.transport.ReplicaPeers;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node that serves STRONG keyspaces, for use in simulations. It is wired as in {@link
 * Node}, but runs on a machine and on replicated logs that the caller supplies.
 *
 * <p>Thread safety: determined by the machine's threads.
 */
public final class StrongNode {
  private static final Path DIRECTORY = Path.of("node");

  private final String id;
  private final MembershipView view;
  private final RowStore rows;
  private final ReplicaStates states;
  private final LocalShards shards;
  private final Transactions transactions;
  private final ShardHousekeeping housekeeping;
  private final Migrations migrations;
  private final @Nullable EventualNode eventual;
  private final Gateway gateway;
  private final KeyValueService data;

  /**
   * The simulated environment of a node.
   *
   * @param logs creates the host of the replicated logs, given their state machines
   * @param migrating runs migrations, which wait through {@code blocking}
   */
  public record Machine(
      Seams seams,
      ReplicaRuntime runtime,
      RowStore rows,
      Function<LogAppliers, GroupHost> logs,
      Executor migrating,
      Blocking blocking,
      Metrics metrics) {}

  /** A node's simulated connections to the others. */
  public interface Peers
      extends ReplicaPeers, Forwarder, PeerTerms, PeerFreshness, MigrationMetadata {}

  public StrongNode(ServerConfig config, MembershipView view, Machine machine, Peers peers) {
    this(config, view, machine, peers, null);
  }

  /** Creates a node that passes the requests of EVENTUAL keyspaces to {@code eventual}. */
  public StrongNode(
      ServerConfig config,
      MembershipView view,
      Machine machine,
      Peers peers,
      @Nullable EventualNode eventual) {
    this.eventual = eventual;
    this.id = config.node().id();
    this.view = view;
    Seams seams = machine.seams();
    ReplicaRuntime runtime = machine.runtime();
    rows = machine.rows();
    states = states(machine);
    shards =
        new LocalShards(
            id,
            machine.logs().apply(states),
            states,
            new SharedTermChecks(peers),
            peers,
            ShardSettings.defaults(),
            runtime,
            seams.substitutes()::strongReplica);
    var disk =
        new DiskGuard(
            seams.files(),
            DIRECTORY,
            new DiskReserve(0, 0),
            Duration.ofMinutes(1),
            seams.ticker(),
            runtime.timers());
    transactions = Transactions.of(seams, id, view, shards, peers, disk, runtime);
    housekeeping =
        new ShardHousekeeping(
            shards, runtime, disk::admitsWrite, new LongOperations(seams.ticker()));
    migrations = migrations(machine, peers);
    RequestPath path =
        RequestPath.of(
            config,
            view,
            view,
            coordinator(config.limits(), machine, disk),
            new Access(view, seams.clock()),
            peers,
            (node, read) ->
                CompletableFuture.failedFuture(
                    CapstanException.of(Failure.UNAVAILABLE, "this node has no EVENTUAL replicas")),
            transactions,
            machine.metrics().newClientMeters(name -> false),
            runtime);
    gateway = path.gateway();
    data = path.newService(config, runtime, seams.substitutes());
  }

  private ReplicaStates states(Machine machine) {
    FileOps files = machine.seams().files();
    return new ReplicaStates(
        view.get().clusterId(),
        machine::rows,
        new StagedSnapshots(files, DIRECTORY),
        new StagedMetadataSnapshot(files, DIRECTORY),
        SideloadedFiles.none(),
        shard -> {},
        view,
        () -> true,
        BackgroundScans.unlimited(machine.runtime().replies()));
  }

  private Migrations migrations(Machine machine, MigrationMetadata metadata) {
    Seams seams = machine.seams();
    return new Migrations(
        view,
        metadata,
        shards,
        transactions.leaders()::call,
        transactions.lockWaits(),
        seams.substitutes()::migrationSteps,
        new WorkerLagProbe(machine.runtime().replies(), seams.ticker()),
        seams.ticker(),
        seams.timers(),
        machine.migrating(),
        machine.blocking(),
        new ScanProgress(view, machine::rows, new LongOperations(seams.ticker()), seams.ticker()));
  }

  private Coordinator coordinator(Limits limits, Machine machine, DiskGuard disk) {
    ReplicaRuntime runtime = machine.runtime();
    Ticker ticker = runtime.ticker();
    var rates =
        new RequestRates(limits.keyRate(), limits.keyspaceRates(), ticker, (keyspace, key) -> {});
    return new Coordinator(
        view,
        new Placements(view, runtime.replies(), runtime.diskStalls(), machine.seams().timers()),
        disk,
        rates,
        new RequestAccounting(
            view,
            new InFlight(limits.inFlightBytes(), limits.latency(), ticker),
            rates,
            machine.metrics(),
            SlowRequests.off(),
            Tracing.OFF,
            ticker),
        transactions.operations(),
        eventual == null ? new NoEventualKeyspaces() : eventual.operations(),
        ticker);
  }

  /** Starts the node's part in conversions, which needs its EVENTUAL part. */
  public ConversionNode startConversions(
      ConversionContext context, Substitutes substitutes, int rowsPerBatch) {
    var conversions =
        new ConversionNode(
            context,
            transactions.leaders(),
            shards::replica,
            Objects.requireNonNull(eventual).conversions(),
            substitutes,
            rowsPerBatch);
    conversions.start();
    return conversions;
  }

  /** Opens new shards and continues migrations. Call this when the metadata changes. */
  public void followMetadata() {
    shards.open(view.get());
    migrations.run();
  }

  /** Runs the tasks that a node runs every second. */
  public void runPeriodicTasks() {
    followMetadata();
    housekeeping.replicateKeyspaces(view.get());
    housekeeping.tick();
    transactions.sweep();
    if (eventual != null) {
      eventual.moveSlices();
    }
  }

  /** Deletes the replica of a removed shard, whose log has stopped. */
  public void remove(int shard, long lineage) {
    shards.leave(lineage);
    states.components(shard).rows().close();
    ShardContents.remove(rows, new ShardKeys(shard));
  }

  public KeyValueService data() {
    return data;
  }

  public Reservations reservations() {
    return transactions.lockWaits().reservations();
  }

  /** Returns the number of snapshot reads that this node's replicas have served. */
  public long localSnapshotReads() {
    return transactions.localSnapshots().served();
  }

  public LocalShards shards() {
    return shards;
  }

  /** Returns the cluster view for a client. */
  public GetClusterResponse cluster() {
    return ClusterDiscovery.describe(id, view.get(), shards::leader, UnaryOperator.identity());
  }

  /** Executes a request from another node. */
  public CompletionStage<ReplicaAnswer> answer(ReplicaRequest request) {
    return eventual == null || request.hasShardCommand()
        ? transactions.answer(request)
        : eventual.answer(request);
  }

  /** Executes the request of a client that does no routing. The stage never fails. */
  public CompletionStage<OperationResponse> execute(
      OperationHeader header, Operation operation, Duration timeout) {
    return gateway.execute(Caller.current(), header, operation, timeout);
  }

  private static final class NoEventualKeyspaces implements EventualPath {
    @Override
    public CompletionStage<OperationResponse> execute(
        ClusterState state, Keyspace keyspace, OperationRequest request) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED, "this node serves only STRONG keyspaces");
    }

    @Override
    public List<Subpack<PackedGetsResponse>> getAll(
        ClusterState state, Keyspace keyspace, OperationRequest first, PackedGets gets) {
      return Subpack.whole(gets.getKeysCount(), PackedGetsResponse.ALL_DEFERRED);
    }

    @Override
    public List<Subpack<PackedPutsResponse>> putAll(
        ClusterState state, Keyspace keyspace, OperationRequest first, PackedPuts puts) {
      return Subpack.whole(puts.getKeysCount(), PackedPutsResponse.Deferred.UNSENT);
    }
  }
}
