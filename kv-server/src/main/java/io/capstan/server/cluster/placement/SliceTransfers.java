package io.capstan.server.cluster.placement;

import static io.capstan.server.cluster.placement.MoveQuorums.eventual;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.cluster.metadata.MembershipView;
import io.capstan.server.cluster.metadata.SliceHolders;
import io.capstan.server.core.quorum.Quorums;
import io.capstan.server.eventual.antientropy.SliceComparison;
import io.capstan.server.eventual.crdt.StaleStates;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.server.observability.metrics.WorkerLagProbe;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that fetches the rows of slices moving to this node, consolidates slices that lose
 * replicas, and deletes the rows of slices that have moved away (protocols.md Q5, Q6).
 *
 * <p>Deletion runs before fetching, on the same thread, so a node that gets back a slice it has
 * just given up starts from the other replicas' rows. Thread-safe.
 */
public final class SliceTransfers {
  private static final Logger LOG = LoggerFactory.getLogger(SliceTransfers.class);

  /** Number of slices merged concurrently. */
  public static final int AT_ONCE = 2;

  private final String self;
  private final MembershipView view;
  private final Decisions decisions;
  private final KnownEpochs epochs;
  private final Replica local;
  private final Function<String, Optional<Replica>> replicas;
  private final SliceRows rows;
  private final ReplicaWriter writer;
  private final Runnable onSlicesReceived;
  private final PeerTimeout timeout;
  private final WorkerLagProbe lagProbe;
  private final UnaryOperator<IntPredicate> aroundMerge;
  private final Ticker ticker;
  private final Executor blocking;
  private final Executor merging;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final UnresponsiveNodes unresponsive;

  /** Nodes that have reported a corrupt row. */
  private final Set<String> corruptNodes = ConcurrentHashMap.newKeySet();

  /**
   * The epoch up to which all rows of slices that this node does not hold have been deleted.
   * Confined to {@link #blocking}.
   */
  private long cleanedEpoch;

  /** The epoch being cleaned up, and when its cleanup started. Confined to {@link #blocking}. */
  private long cleanupEpoch;

  private long cleanupStartNanos;

  /**
   * Creates the task.
   *
   * @param onSlicesReceived called before this node counts as a replica of the received slices
   * @param timeout the timeout for each request to another node
   * @param blocking runs one round of transfers at a time, and may be blocked
   * @param merging has {@link #AT_ONCE} threads for the slices of a round, and may be blocked
   */
  public SliceTransfers(
      String self,
      MembershipView view,
      Decisions decisions,
      KnownEpochs epochs,
      Replica local,
      Function<String, Optional<Replica>> replicas,
      SliceRows rows,
      ReplicaWriter writer,
      Runnable onSlicesReceived,
      PeerTimeout timeout,
      WorkerLagProbe lagProbe,
      UnaryOperator<IntPredicate> aroundMerge,
      Ticker ticker,
      Executor blocking,
      Executor merging) {
    this.self = self;
    this.view = view;
    this.decisions = decisions;
    this.epochs = epochs;
    this.local = local;
    this.replicas = replicas;
    this.rows = rows;
    this.writer = writer;
    this.onSlicesReceived = onSlicesReceived;
    this.timeout = timeout;
    this.lagProbe = lagProbe;
    this.aroundMerge = aroundMerge;
    this.ticker = ticker;
    this.unresponsive = new UnresponsiveNodes(UnresponsiveNodes.LOST_AFTER, ticker);
    this.blocking = blocking;
    this.merging = merging;
  }

  /** Starts a round unless one is running. Called periodically, so failures are retried. */
  public void run() {
    ClusterState state = view.get();
    if (state.slicesChanged() > 0 && busy.compareAndSet(false, true)) {
      blocking.execute(
          () -> {
            transfer(state);
            busy.set(false);
            if (view.get().slicesChanged() != state.slicesChanged()) {
              run(); // More slices have moved in the meantime.
            }
          });
    }
  }

  private void transfer(ClusterState state) {
    try {
      removeDeparted(state);
      fetch(state);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node is shutting down.
    } catch (ExecutionException | RuntimeException e) {
      LOG.warn("Slice transfer failed; will retry", e);
    }
  }

  /**
   * Deletes the rows of slices that this node does not hold. The check runs after every epoch, even
   * one that moves no slice: until this node learned of the epoch, it accepted rows of any slice
   * from callers that already knew it.
   */
  private void removeDeparted(ClusterState state) throws InterruptedException, ExecutionException {
    if (cleanedEpoch >= state.epoch()) {
      return;
    }
    if (cleanupEpoch == cleanedEpoch || cleanupEpoch < state.slicesChanged()) {
      cleanupEpoch = state.epoch();
      cleanupStartNanos = ticker.nanos();
    }
    // Writes that were in flight when a slice moved away can arrive after its rows are deleted.
    boolean clean = ticker.nanos() - cleanupStartNanos > 2 * timeout.limit().toNanos();
    if (!clean && cleanedEpoch >= state.slicesChanged()) {
      return;
    }
    boolean removed = false;
    for (int slice = 0; slice < state.metadata().getSlicesCount(); slice++) {
      if (!state.holdersOfSlice(slice).include(self) && hasRows(state, slice)) {
        boolean gone = remove(state, slice);
        removed |= gone;
        clean &= gone;
      }
    }
    if (removed) {
      // Without a flush, a disk failure could resurrect the rows.
      timeout.awaitEnd(writer.flush());
    }
    if (clean) {
      cleanedEpoch = cleanupEpoch;
    }
  }

  /**
   * Deletes a slice's rows after merging them with a majority of its replicas. Returns false if the
   * deletion must be retried.
   */
  private boolean remove(ClusterState state, int slice)
      throws InterruptedException, ExecutionException {
    List<String> holders = state.holdersOfSlice(slice).read();
    boolean safe = merge(state, slice, holders).size() >= Quorums.majority(holders.size());
    if (!safe || view.get().holdersOfSlice(slice).include(self)) {
      return false;
    }
    timeout.awaitEnd(writer.removeSlice(slice));
    return true;
  }

  private boolean hasRows(ClusterState state, int slice) {
    return eventual(state).stream()
        .anyMatch(keyspace -> rows.hasRows(keyspace.getIncarnation(), slice));
  }

  private void fetch(ClusterState state) throws InterruptedException, ExecutionException {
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
    corruptNodes.clear();
    IntPredicate merge = aroundMerge.apply(slice -> fetch(state, slice, nodeEpochs));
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

  /**
   * Merges a slice with its current replicas. Only replicas that know of the move are used: the
   * others may still accept writes that bypass this node, and those writes would be missed.
   *
   * @return true if this node now has all the rows that it needs
   */
  private boolean fetch(ClusterState state, int slice, Map<String, Long> nodeEpochs) {
    MoveQuorums quorums = MoveQuorums.of(state, slice);
    List<String> informed = quorums.informed(nodeEpochs);
    return state.holdersOfSlice(slice).areShrinking()
        ? consolidate(state, slice, quorums, informed)
        : quorums.areEnoughSources(merge(state, slice, informed), this::isLost);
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
    return remaining.indexOf(self) == 0
        && quorums.areEnoughSources(merge(state, slice, informed), this::isLost)
        && 1 + merge(state, slice, remaining.subList(1, remaining.size())).size()
            >= quorums.copiesNeeded();
  }

  private boolean isLost(String node) {
    return unresponsive.isLost(node) || corruptNodes.contains(node);
  }

  /**
   * Returns true if this node took part in every tombstone GC round of the slice. Such a replica
   * keeps its CRDT states whole, and rejects rows that have been garbage-collected.
   */
  private boolean isEstablished(ClusterState state, int slice) {
    return state.replicasOfSlice(slice).contains(self);
  }

  /** Merges a slice with the given nodes, and returns those with which the merge succeeded. */
  private List<String> merge(ClusterState state, int slice, List<String> nodes) {
    List<String> merged = new ArrayList<>();
    boolean trimmed = isEstablished(state, slice);
    for (String node : nodes) {
      Optional<Replica> remote = replicas.apply(node).filter(Replica::isReachable);
      trimmed = trimmed || (remote.isPresent() && trimCrdts(state, slice, remote.get()));
      if (trimmed && remote.isPresent() && merge(state, slice, node, remote.get())) {
        merged.add(node);
      }
    }
    return merged;
  }

  private boolean trimCrdts(ClusterState state, int slice, Replica remote) {
    StaleStates states =
        new StaleStates(
            local, state.holdersOfSlice(slice).include(self) ? remote : null, writer, timeout);
    try {
      for (Keyspace keyspace : eventual(state)) {
        if (keyspace.getSiblings()) {
          int incarnation = keyspace.getIncarnation();
          states.trim(incarnation, slice, view.get().purgedMillis(incarnation, slice));
        }
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node is shutting down.
    } catch (ReplicaLostException e) {
      LOG.debug("Cannot prepare the CRDTs of slice {} for a move; will retry", slice, e);
    }
    return false;
  }

  private boolean merge(ClusterState state, int slice, String node, Replica remote) {
    Replica own = isEstablished(state, slice) ? replicas.apply(self).orElseThrow() : local;
    for (Keyspace keyspace : eventual(state)) {
      SliceThrottle pace = new SliceThrottle(lagProbe, ticker);
      SliceComparison comparison =
          state.holdersOfSlice(slice).include(self)
              ? SliceComparison.forMove(own, remote, timeout, pace)
              : SliceComparison.forLeaving(local, remote, timeout, pace);
      try {
        var unused = comparison.compare(keyspace.getIncarnation(), slice);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt(); // The node is shutting down.
        return false;
      } catch (ReplicaLostException e) {
        Optional<Failure> refusal = e.refusal().map(CapstanException::failure);
        if (refusal.filter(Failure.CORRUPT_ROW::equals).isPresent()) {
          corruptNodes.add(node);
        }
        if (refusal.filter(Failure.KEYSPACE_GONE::equals).isEmpty()) {
          LOG.debug("slice {} cannot be merged with {} now", slice, node, e);
          return false;
        }
      }
      if (!pace.afterSlice()) {
        return false;
      }
    }
    return true;
  }
}
