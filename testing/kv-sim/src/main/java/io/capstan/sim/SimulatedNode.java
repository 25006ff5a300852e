package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.ReplicaRow;
import io.capstan.ring.KeySlices;
import io.capstan.runtime.Futures;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.eventual.ingest.SliceSource;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTree;
import io.capstan.server.eventual.merkle.StampTable;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.merkle.TreeFile;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.server.node.EventualNode;
import io.capstan.server.node.Substitutes;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.log.ReplicaEvents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.sim.environment.Network;
import io.capstan.sim.environment.SimulatedClock;
import io.capstan.sim.environment.SimulatedDisk;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** A simulated disk and clock and, while up, a process that runs the real server classes. */
final class SimulatedNode {
  /** Configurations cached by node id, because parsing one takes longer than many requests do. */
  private static final Map<String, ServerConfig> CONFIGS = new ConcurrentHashMap<>();

  private final String id;
  private final SimulatedCluster cluster;
  private final PackedRequests packed = new PackedRequests();
  // The node's copy of the metadata, which survives restarts.
  private ClusterMetadata metadata;
  private final Substitutes substitutes;
  private final SplittableRandom random;
  private final SimulatedDisk disk;
  private final SimulatedClock clock;
  private final Map<String, Integer> writesSent = new TreeMap<>();
  private @Nullable SimulatedProcess process;
  private @Nullable EventualNode server;
  private int packable;

  SimulatedNode(
      String id,
      SimulatedCluster cluster,
      ClusterMetadata metadata,
      Substitutes substitutes,
      SplittableRandom random) {
    this.id = id;
    this.cluster = cluster;
    this.metadata = metadata;
    this.substitutes = substitutes;
    this.random = random;
    this.disk = new SimulatedDisk(cluster.watchOf(id));
    this.clock = new SimulatedClock(cluster.events());
  }

  /** Returns a configuration with short deadlines, so a node that lost rows need not wait long. */
  private static ServerConfig config(String id) {
    return ServerConfig.ofFlags(
        List.of(
            "--node-id=" + id,
            "--cluster-id=simulated",
            "--initial-nodes=" + id + "=127.0.0.1:1",
            "--directory=/simulated",
            "--timeout-request-max=2s",
            "--eventual-purge-after=1s",
            "--eventual-purge-start-delay=12s",
            "--eventual-compare-interval=10s",
            "--eventual-staleness-checks=0")); // the checks would repair rows
  }

  String id() {
    return id;
  }

  SimulatedDisk disk() {
    return disk;
  }

  SimulatedClock clock() {
    return clock;
  }

  boolean isUp() {
    return process != null && process.isAlive();
  }

  /** Returns true if the node is up and ready to serve all requests. */
  boolean isReady() {
    return isUp() && server != null && server.notReady().isEmpty();
  }

  /** Returns the number of requests with rows that the node has sent, by receiver. */
  Map<String, Integer> writesSent() {
    return writesSent;
  }

  Map<String, Duration> regionLag() {
    return server == null ? Map.of() : server.regionLag();
  }

  /** Suspends the process, which still appears reachable. */
  void pause(Duration time) {
    if (process != null) {
      process.pause(time);
    }
  }

  /** Returns the number of hints stored for each other node. */
  Map<String, Long> hints() {
    return server == null ? Map.of() : server.hints();
  }

  /**
   * Starts the node from the content of its disk.
   *
   * @param isWiped whether the disk has lost its rows, which a real node would detect
   */
  void start(boolean isWiped) {
    SimulatedProcess started = new SimulatedProcess(cluster.events(), random.split(), this::failed);
    process = started;
    disk.endSyncsWith(started::after);
    try {
      Completeness completeness = Completeness.of(disk, SimulatedDisk.DIRECTORY);
      if (isWiped) {
        completeness.lost("the disk was empty", random.split());
      }
      server =
          new EventualNode(
              CONFIGS.computeIfAbsent(id, SimulatedNode::config),
              new EventualNode.Machine(
                  substitutes
                      .eventualRows((directory, options) -> disk)
                      .apply(SimulatedDisk.DIRECTORY, RocksOptions.EVENTUAL),
                  completeness,
                  ClosedStamps.of(disk, SimulatedDisk.DIRECTORY, cluster.events()::nowNanos),
                  new TreeFile(
                      disk,
                      SimulatedDisk.DIRECTORY,
                      substitutes.storeFingerprint(this::fingerprint),
                      () -> Instant.ofEpochMilli(clockMillis()),
                      cluster.events()::nowNanos),
                  cluster.metadata().decisions(id, started),
                  new SimulatedEpochs(started, node -> ask(started, node, SimulatedNode::epoch)),
                  epoch -> cluster.metadata().tell(id, started),
                  new SimulatedPeers(id, started, cluster, writesSent),
                  new SimulatedExports(id, started, cluster),
                  node -> ask(started, node, SimulatedNode::clockMillis),
                  runtime(started),
                  cluster.plan().writers(),
                  started,
                  started),
              metadata,
              substitutes.andThen(observing(started)));
      server.trees().forEach(this::checkRestored);
      cluster.metadata().keepInformed(id, started);
    } catch (StoreException e) {
      started.kill(); // like a real node that cannot read its disk
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns pass-through hooks. One checks the stamp table. The other distinguishes periodic
   * anti-entropy from rebuilds, moves and tombstone GC, which send the same requests.
   */
  private Substitutes observing(SimulatedProcess process) {
    return new Substitutes() {
      @Override
      public StampTable stampTable(StampTable own) {
        return new StampCheck(own, cluster, id, disk);
      }

      @Override
      public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
        process.setOccasion(SimulatedProcess.Occasion.COMPARISON);
        return own;
      }
    };
  }

  /** Adopts the cluster state if it is newer than the node's own. */
  void know(ClusterMetadata state) {
    if (state.getEpoch() > metadata.getEpoch()) {
      metadata = state;
      if (server != null) {
        server.onClusterState(state);
      }
    }
  }

  private long epoch() {
    return metadata.getEpoch();
  }

  /** Returns true if this node's own metadata makes it an active replica of the slice. */
  boolean holdsSlice(int slice) {
    SliceHolders holders = new SliceHolders(metadata.getSlices(slice));
    return holders.include(id) && !holders.awaitRowsAt(id);
  }

  List<KeyspaceSlice> exportable(String receiver, SliceSource.Purpose purpose) throws IOException {
    if (server == null || !isUp() || disk.fails()) {
      throw new IOException(id + " cannot take a checkpoint");
    }
    return server.exportable(receiver, purpose);
  }

  void moveSlices() {
    if (server != null) {
      server.moveSlices();
    }
  }

  private ReplicaRuntime runtime(SimulatedProcess on) {
    return new ReplicaRuntime(
        cluster.events()::nowNanos,
        () -> Instant.ofEpochMilli(clockMillis()),
        on,
        on,
        random.split(),
        ReplicaEvents.NONE,
        LogDisk.SYSTEM);
  }

  private void failed(Throwable thrown) {
    cluster.judge().violated(id + ": a task failed: " + thrown);
  }

  private long clockMillis() {
    return clock.millis();
  }

  /** Stops the node cleanly, which saves its Merkle trees, and starts it again. */
  void restart() {
    if (process != null && server != null && isUp() && !disk.fails()) {
      process.kill();
      server.closeStore();
      start(false);
    }
  }

  private void checkRestored(KeyspaceSlice slice, MerkleTree tree) {
    if (!tree.total().equals(ConfirmationCheck.sum(disk, slice, Subranges.ALL))) {
      cluster.judge().violated(id + " restored a Merkle tree that does not match its rows");
    }
  }

  /** Returns a hash of the stored entries, in place of a hash of the store's files. */
  private byte[] fingerprint() {
    MessageDigest hash = Sha256.begin();
    try (RowStore.View view = disk.snapshot()) {
      for (var entry :
          view.entries(new byte[0], new byte[] {-1}, new RowStore.PageLimit(256, 1 << 20))) {
        hash.update(entry.key());
        hash.update(entry.value());
      }
    }
    return hash.digest();
  }

  /** Kills the process as a power failure would. */
  void kill() {
    if (process != null) {
      process.kill();
    }
    disk.crash();
  }

  /** Executes a client request, and packs every other get or put. Does nothing while down. */
  void execute(OperationRequest request, Consumer<OperationResponse> answer) {
    inProcess((on, target) -> {
      boolean packs = PackedRequests.isPossible(request) && packable++ % 2 == 0;
      var done = packs ? packed.execute(target, request, on) : target.execute(request);
      Futures.reportFailure(done.thenAccept(response -> on.run(() -> answer.accept(response))));
    });
  }

  /** Executes a request from another node. */
  void answer(ReplicaRequest request, Consumer<ReplicaAnswer> answer) {
    inProcess((on, target) -> {
      boolean isStale = hasStalePlacement(request);
      Futures.reportFailure(
          target
              .answer(request)
              .thenAccept(done -> {
                if (isStale && !done.hasError()) {
                  cluster.judge().violated(id + " served a request with a stale placement epoch");
                }
                requireDurable(request, done);
                on.run(() -> answer.accept(done));
              }));
    });
  }

  /** Checks that the rows which a response acknowledges or returns would survive a crash. */
  private void requireDurable(ReplicaRequest request, ReplicaAnswer answer) {
    if (cluster.plan().syncMillis() > 0 || answer.hasError()) {
      return;
    }
    BiConsumer<ByteString, ReplicaRow> check =
        (key, row) -> {
          byte[] diskKey = ReplicaKey.of(request.getKeyspaceIncarnation(), key).toBytes();
          boolean isWrite = request.hasMutation() || request.hasMutations();
          if (isWrite
              ? disk.isUnsyncedWrite(diskKey, row.getVersion())
              : disk.isUnsynced(diskKey, row.getVersion())) {
            cluster
                .judge()
                .violated(
                    id + " responded to " + request.getKindCase() + " before the row was synced");
          }
        };
    switch (request.getKindCase()) {
      case MUTATION -> check.accept(request.getMutation().getKey(), request.getMutation().getRow());
      case MUTATIONS ->
          request
              .getMutations()
              .getMutationsList()
              .forEach(each -> check.accept(each.getKey(), each.getRow()));
      case READ -> check.accept(request.getRead(), answer.getRow());
      case READ_KEYS -> {
        BitSet confirmed = BitSet.valueOf(answer.getConfirmed().toByteArray());
        int position = -1;
        for (ReplicaRow row : answer.getKeyRows().getRowsList()) {
          position = confirmed.nextClearBit(position + 1);
          check.accept(request.getReadKeys().getKeys(position), row);
        }
      }
      default -> {}
    }
  }

  /** Returns true if the request targets a slice whose placement changed after its epoch. */
  private boolean hasStalePlacement(ReplicaRequest request) {
    ByteString key =
        switch (request.getKindCase()) {
          case READ -> request.getRead();
          case MUTATION -> request.getMutation().getKey();
          case MUTATIONS -> request.getMutations().getMutations(0).getKey();
          default -> null;
        };
    if (key == null) {
      return false;
    }
    int slice = KeySlices.of(request.getKeyspaceIncarnation(), key);
    return request.getEpoch() < metadata.getSlices(slice).getChangedEpoch();
  }

  private interface Work {
    void in(SimulatedProcess process, EventualNode server);
  }

  private void inProcess(Work work) {
    SimulatedProcess on = process;
    EventualNode target = server;
    if (on != null && target != null) {
      on.run(() -> work.in(on, target));
    }
  }

  /** Queries another node for a number. The result never completes if that node is down. */
  private CompletionStage<Long> ask(
      SimulatedProcess caller, String node, ToLongFunction<SimulatedNode> query) {
    CompletableFuture<Long> answer = new CompletableFuture<>();
    SimulatedNode other = cluster.node(node);
    Network network = cluster.network();
    network.send(
        id,
        node,
        () -> {
          if (other.isUp()) {
            long number = query.applyAsLong(other);
            network.send(node, id, () -> caller.run(() -> answer.complete(number)));
          }
        });
    return answer;
  }

  @Override
  public String toString() {
    return id;
  }
}
