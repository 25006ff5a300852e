package io.capstan.server.cluster.placement;

import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.cluster.metadata.SliceHolders;
import io.capstan.server.eventual.ingest.BulkCopy;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fetching of slices that move to this node, and the consolidation of slices that lose
 * replicas. Not thread-safe.
 */
public final class ArrivingSlices {
  private static final Logger LOG = LoggerFactory.getLogger(ArrivingSlices.class);

  /** Number of slices merged concurrently. */
  public static final int AT_ONCE = 2;

  private final String self;
  private final Decisions decisions;
  private final KnownEpochs epochs;
  private final SliceMerger merger;
  private final Runnable onSlicesReceived;
  private final PeerTimeout timeout;
  private final UnaryOperator<IntPredicate> aroundMerge;
  private final Executor merging;
  private final UnresponsiveNodes unresponsive;

  /**
   * Creates an instance.
   *
   * @param onSlicesReceived called before this node counts as a replica of the received slices
   * @param timeout the timeout for each request to another node
   * @param merging has {@link #AT_ONCE} threads for the slices of a round, and may be blocked
   */
  public ArrivingSlices(
      String self,
      Decisions decisions,
      KnownEpochs epochs,
      SliceMerger merger,
      Runnable onSlicesReceived,
      PeerTimeout timeout,
      UnaryOperator<IntPredicate> aroundMerge,
      Ticker ticker,
      Executor merging) {
    this.self = self;
    this.decisions = decisions;
    this.epochs = epochs;
    this.merger = merger;
    this.onSlicesReceived = onSlicesReceived;
    this.timeout = timeout;
    this.aroundMerge = aroundMerge;
    this.merging = merging;
    this.unresponsive = new UnresponsiveNodes(UnresponsiveNodes.LOST_AFTER, ticker);
  }

  /** Fetches the slices that wait for this node, and reports the complete ones to the cluster. */
  void fetchAll(ClusterState state) throws InterruptedException, ExecutionException {
    List<Integer> wanted = new ArrayList<>();
    for (int slice = 0; slice < state.metadata().getSlicesCount(); slice++) {
      SliceHolders holders = state.holdersOfSlice(slice);
      if (holders.awaitRowsAt(self) || holders.mayConsolidateAt(self)) {
        wanted.add(slice);
      }
    }
    if (wanted.isEmpty()) {
      return;
    }
    List<Node> sources =
        state.nodes().stream()
            .filter(
                node ->
                    wanted.stream()
                        .anyMatch(slice -> state.replicasOfSlice(slice).contains(node.getId())))
            .toList();
    Map<String, Long> nodeEpochs = timeout.awaitEnd(epochs.of(sources));
    unresponsive.note(sources, nodeEpochs.keySet());
    merger.forgetCorruption();
    BulkCopy.Result copied = copy(state, wanted, nodeEpochs);
    copied.postponed().forEach(each -> wanted.remove(Integer.valueOf(each.slice())));
    IntPredicate merge =
        aroundMerge.apply(slice -> fetch(state, slice, nodeEpochs, copied.fresh()));
    Map<Integer, CompletableFuture<Boolean>> fetches = new TreeMap<>();
    for (int slice : wanted) {
      fetches.put(slice, CompletableFuture.supplyAsync(() -> merge.test(slice), merging));
    }
    List<Integer> complete = new ArrayList<>();
    for (Map.Entry<Integer, CompletableFuture<Boolean>> each : fetches.entrySet()) {
      if (timeout.awaitEnd(each.getValue())) {
        complete.add(each.getKey());
      }
    }
    if (!complete.isEmpty()) {
      onSlicesReceived.run();
      var unused = timeout.awaitEnd(decisions.propose(SliceMoves.command(state, complete, false)));
      LOG.info("Received or consolidated {} slices", complete.size());
    }
  }

  private BulkCopy.Result copy(
      ClusterState state, List<Integer> slices, Map<String, Long> nodeEpochs)
      throws InterruptedException {
    Map<Integer, List<String>> sources = new TreeMap<>();
    for (int slice : slices) {
      List<String> informed = MoveQuorums.of(state, slice).informed(nodeEpochs);
      if (state.holdersOfSlice(slice).awaitRowsAt(self) && !informed.isEmpty()) {
        sources.put(slice, informed);
      }
    }
    return merger.copy(state, sources);
  }

  /**
   * Merges a slice with its current replicas. Only replicas that know of the move are used: the
   * others may still accept writes that bypass this node, and those writes would be missed.
   *
   * @return true if this node now has all the rows that it needs
   */
  private boolean fetch(
      ClusterState state, int slice, Map<String, Long> nodeEpochs, Set<KeyspaceSlice> fresh) {
    MoveQuorums quorums = MoveQuorums.of(state, slice);
    List<String> informed = quorums.informed(nodeEpochs);
    return state.holdersOfSlice(slice).areShrinking()
        ? consolidate(state, slice, quorums, informed)
        : quorums.areEnoughSources(merger.merge(state, slice, informed, fresh), this::isLost);
  }

  /**
   * Collects the rows of a shrinking replica set on this node, then copies them to the other
   * remaining replicas. Any remaining replica could do so; only the first responsive one does.
   */
  private boolean consolidate(
      ClusterState state, int slice, MoveQuorums quorums, List<String> informed) {
    List<String> remaining =
        informed.stream().filter(quorums.slice().getNextReplicasList()::contains).toList();
    // This replica may be counted: if it has lost rows, every merge fails, even that with itself.
    if (remaining.indexOf(self) != 0
        || !quorums.areEnoughSources(merger.merge(state, slice, informed), this::isLost)) {
      return false;
    }
    List<String> copies = merger.merge(state, slice, remaining.subList(1, remaining.size()));
    return quorums.copiesNeeded().isMetBy(node -> node.equals(self) || copies.contains(node));
  }

  private boolean isLost(String node) {
    return unresponsive.isLost(node) || merger.isCorrupt(node);
  }
}
