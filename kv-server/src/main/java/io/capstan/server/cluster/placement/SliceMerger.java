package io.capstan.server.cluster.placement;

import static io.capstan.server.cluster.placement.MoveQuorums.eventual;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.antientropy.EqualSources;
import io.capstan.server.eventual.antientropy.NearestFirst;
import io.capstan.server.eventual.antientropy.SliceComparison;
import io.capstan.server.eventual.crdt.StaleStates;
import io.capstan.server.eventual.ingest.BulkCopy;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.scheduling.WorkerLagProbe;
import io.capstan.v1.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exchange of a moving slice's rows between this node and other replicas. Thread-safe; blocks.
 */
public final class SliceMerger {
  private static final Logger LOG = LoggerFactory.getLogger(SliceMerger.class);

  private final String self;
  private final MembershipView view;
  private final Replica local;
  private final Function<String, Optional<Replica>> replicas;
  private final BulkCopy bulk;
  private final ReplicaWriter writer;
  private final PeerTimeout timeout;
  private final WorkerLagProbe lagProbe;
  private final Ticker ticker;
  private final Set<String> corruptNodes = ConcurrentHashMap.newKeySet();

  public SliceMerger(
      String self,
      MembershipView view,
      Replica local,
      Function<String, Optional<Replica>> replicas,
      BulkCopy bulk,
      ReplicaWriter writer,
      PeerTimeout timeout,
      WorkerLagProbe lagProbe,
      Ticker ticker) {
    this.self = self;
    this.view = view;
    this.local = local;
    this.replicas = replicas;
    this.bulk = bulk;
    this.writer = writer;
    this.timeout = timeout;
    this.lagProbe = lagProbe;
    this.ticker = ticker;
  }

  /** Returns true if the node has reported a corrupt row since {@link #forgetCorruption}. */
  boolean isCorrupt(String node) {
    return corruptNodes.contains(node);
  }

  void forgetCorruption() {
    corruptNodes.clear();
  }

  /**
   * Returns true if this node took part in every tombstone GC round of the slice. Such a replica
   * keeps its CRDT states whole, and rejects rows that have been garbage-collected.
   */
  private boolean isEstablished(ClusterState state, int slice) {
    return state.replicasOfSlice(slice).contains(self);
  }

  /** Copies arriving slices in bulk, each from one of its sources. */
  BulkCopy.Result copy(ClusterState state, Map<Integer, List<String>> sources)
      throws InterruptedException {
    List<BulkCopy.Wanted> wanted = new ArrayList<>();
    for (Keyspace keyspace : eventual(state)) {
      sources.forEach((slice, nodes) ->
          wanted.add(
              new BulkCopy.Wanted(new KeyspaceSlice(keyspace.getIncarnation(), slice), nodes)));
    }
    return bulk.copy(wanted);
  }

  boolean hasDeferred(int keyspaceIncarnation, int slice) {
    return bulk.hasDeferred(new KeyspaceSlice(keyspaceIncarnation, slice));
  }

  /** Returns the sources that have the same rows as this node, for each keyspace of the slices. */
  Map<KeyspaceSlice, Set<String>> equalSources(
      ClusterState state, Map<Integer, List<String>> sources) throws InterruptedException {
    List<EqualSources.Query> queries = new ArrayList<>();
    for (Keyspace keyspace : eventual(state)) {
      sources.forEach((slice, nodes) ->
          queries.add(
              new EqualSources.Query(
                  new KeyspaceSlice(keyspace.getIncarnation(), slice), own(state, slice), nodes)));
    }
    return new EqualSources(replicas, timeout).find(queries);
  }

  private Replica own(ClusterState state, int slice) {
    return isEstablished(state, slice) ? replicas.apply(self).orElseThrow() : local;
  }

  /** Merges a slice with the given nodes, and returns those with which the merge succeeded. */
  List<String> merge(ClusterState state, int slice, List<String> nodes) {
    return merge(state, slice, nodes, each -> false, (each, node) -> false);
  }

  /**
   * Merges likewise, but skips the work that is known to be unnecessary.
   *
   * @param isFresh tests whether all rows are a source's, from during this move. Their CRDTs need
   *     no trimming
   * @param isEqual tests whether a node has had the same rows as this one during this move
   */
  List<String> merge(
      ClusterState state,
      int slice,
      List<String> nodes,
      Predicate<KeyspaceSlice> isFresh,
      BiPredicate<KeyspaceSlice, String> isEqual) {
    // Merges run concurrently only after one has succeeded, and therefore after the trimming.
    AtomicBoolean trimmed = new AtomicBoolean(isEstablished(state, slice));
    PeerTimeout.Attempt<String> merge =
        node -> {
          Optional<Replica> remote = replicas.apply(node).filter(Replica::isReachable);
          if (remote.isPresent() && !trimmed.get()) {
            trimmed.set(trimCrdts(state, slice, remote.get(), isFresh));
          }
          return trimmed.get()
              && remote.isPresent()
              && merge(state, slice, node, remote.get(), isEqual);
        };
    try {
      return new NearestFirst(replicas, timeout).merge(nodes, merge);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node is shutting down.
      return List.of();
    }
  }

  private boolean trimCrdts(
      ClusterState state, int slice, Replica remote, Predicate<KeyspaceSlice> isFresh) {
    StaleStates states =
        new StaleStates(
            local, state.holdersOfSlice(slice).include(self) ? remote : null, writer, timeout);
    try {
      for (Keyspace keyspace : eventual(state)) {
        int incarnation = keyspace.getIncarnation();
        long horizonMillis = view.get().purgedMillis(incarnation, slice);
        // A rollback during a long copy lets GC rounds pass.
        boolean isCurrent =
            isFresh.test(new KeyspaceSlice(incarnation, slice))
                && horizonMillis == state.purgedMillis(incarnation, slice);
        if (keyspace.getSiblings() && !isCurrent) {
          states.trim(incarnation, slice, horizonMillis);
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

  private boolean merge(
      ClusterState state,
      int slice,
      String node,
      Replica remote,
      BiPredicate<KeyspaceSlice, String> isEqual) {
    for (Keyspace keyspace : eventual(state)) {
      KeyspaceSlice each = new KeyspaceSlice(keyspace.getIncarnation(), slice);
      try {
        bulk.mergeDeferred(each);
        if (!isEqual.test(each, node) && !compare(state, each, remote)) {
          return false;
        }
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
    }
    return true;
  }

  /** Exchanges the differing rows of one keyspace, and returns false if interrupted. */
  private boolean compare(ClusterState state, KeyspaceSlice slice, Replica remote)
      throws ReplicaLostException, InterruptedException {
    int keyspace = slice.keyspaceIncarnation();
    boolean isLeaving = !state.holdersOfSlice(slice.slice()).include(self);
    if (isLeaving && timeout.answer(local.sum(keyspace, slice.slice())).rows() == 0) {
      return true;
    }
    SliceThrottle pace = new SliceThrottle(lagProbe, ticker);
    SliceComparison comparison =
        isLeaving
            ? SliceComparison.forLeaving(local, remote, timeout, pace)
            : SliceComparison.forMove(own(state, slice.slice()), remote, timeout, pace);
    var unused = comparison.compare(keyspace, slice.slice());
    return pace.afterSlice();
  }
}
