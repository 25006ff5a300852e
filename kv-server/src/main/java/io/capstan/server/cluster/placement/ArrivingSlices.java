package io.capstan.server.cluster.placement;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.ingest.BulkCopy;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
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
            .filter(node ->
                wanted.stream()
                    .anyMatch(slice -> state.replicasOfSlice(slice).contains(node.getId())))
            .toList();
    Map<String, Long> nodeEpochs = timeout.awaitEnd(epochs.of(sources));
    unresponsive.note(sources, nodeEpochs.keySet());
    merger.forgetCorruption();
    BulkCopy.Result copied = copy(state, wanted, nodeEpochs);
    copied.postponed().forEach(each -> wanted.remove(Integer.valueOf(each.slice())));
    Known known = new Known(copied.fresh(), equalSources(state, wanted, nodeEpochs));
    IntPredicate merge = aroundMerge.apply(slice -> fetch(state, slice, nodeEpochs, known));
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

  private Map<KeyspaceSlice, Set<String>> equalSources(
      ClusterState state, List<Integer> slices, Map<String, Long> nodeEpochs)
      throws InterruptedException {
    Map<Integer, List<String>> sources = new TreeMap<>();
    for (int slice : slices) {
      MoveQuorums quorums = MoveQuorums.of(state, slice);
      List<String> informed = quorums.informed(nodeEpochs);
      if (!state.holdersOfSlice(slice).areShrinking()
          || remaining(quorums, informed).indexOf(self) == 0) {
        sources.put(slice, informed);
      }
    }
    return merger.equalSources(state, sources);
  }

  /**
   * The facts that a round has established before its merges.
   *
   * @param copied the slices whose rows all come from its bulk copy
   * @param equal the sources that had the same rows as this node
   */
  private record Known(Set<KeyspaceSlice> copied, Map<KeyspaceSlice, Set<String>> equal) {
    boolean isFresh(KeyspaceSlice slice) {
      return copied.contains(slice) || equal.containsKey(slice);
    }

    boolean isEqual(KeyspaceSlice slice, String node) {
      return equal.getOrDefault(slice, Set.of()).contains(node);
    }
  }

  /**
   * Merges a slice with its current replicas. Only replicas that know of the move are used: the
   * others may still accept writes that bypass this node, and those writes would be missed.
   *
   * @return true if this node now has all the rows that it needs
   */
  private boolean fetch(ClusterState state, int slice, Map<String, Long> nodeEpochs, Known known) {
    MoveQuorums quorums = MoveQuorums.of(state, slice);
    List<String> informed = quorums.informed(nodeEpochs);
    return state.holdersOfSlice(slice).areShrinking()
        ? consolidate(state, slice, quorums, informed, known)
        : quorums.areEnoughSources(
            merger.merge(state, slice, informed, known::isFresh, known::isEqual), this::isLost);
  }

  /**
   * Collects the rows of a shrinking replica set on this node, then copies them to the other
   * remaining replicas. Any remaining replica could do so; only the first responsive one does.
   */
  private boolean consolidate(
      ClusterState state, int slice, MoveQuorums quorums, List<String> informed, Known known) {
    List<String> remaining = remaining(quorums, informed);
    if (remaining.indexOf(self) != 0) {
      return false;
    }
    // This replica may be counted: if it has lost rows, every merge fails, even that with itself.
    List<String> sources = merger.merge(state, slice, informed, known::isFresh, known::isEqual);
    if (!quorums.areEnoughSources(sources, this::isLost)) {
      return false;
    }
    // A replica that was equal lacks the rows that this node has since received from another.
    BiPredicate<KeyspaceSlice, String> isStillEqual =
        (each, node) ->
            known.isEqual(each, node)
                && sources.stream().allMatch(source -> known.isEqual(each, source));
    List<String> copies =
        merger.merge(
            state, slice, remaining.subList(1, remaining.size()), known::isFresh, isStillEqual);
    return quorums.copiesNeeded().isMetBy(node -> node.equals(self) || copies.contains(node));
  }

  private static List<String> remaining(MoveQuorums quorums, List<String> informed) {
    return informed.stream().filter(quorums.slice().getNextReplicasList()::contains).toList();
  }

  private boolean isLost(String node) {
    return unresponsive.isLost(node) || merger.isCorrupt(node);
  }
}
