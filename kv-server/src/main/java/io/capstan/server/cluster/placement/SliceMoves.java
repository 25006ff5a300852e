package io.capstan.server.cluster.placement;

import io.capstan.log.v1.AdvanceSlices;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.server.scheduling.WorkerLagProbe;
import io.capstan.v1.Slice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that starts and finishes slice moves of EVENTUAL keyspaces, on the leader of the
 * metadata group (repair.md Q6). The receiving node performs the steps in between; see {@link
 * SliceTransfers}.
 *
 * <p>Slices move in batches, because every metadata change makes all nodes sync their disks and all
 * clients refresh their view. Starting a new move as soon as each slice arrived would cost several
 * changes per slice.
 *
 * <p>While client requests are queuing, concurrency is reduced: Raft groups move first, and each
 * node sends the slices of a batch to only one other node. Thread-safe.
 */
public final class SliceMoves {
  private static final Logger LOG = LoggerFactory.getLogger(SliceMoves.class);

  /** Maximum number of slices that move at a time. */
  private static final int AT_ONCE = 64;

  /** Maximum time that stalled moves delay the next batch. */
  private static final long BATCH_NANOS_MAX = Duration.ofSeconds(30).toNanos();

  private final MembershipView view;
  private final Decisions decisions;
  private final KnownEpochs epochs;
  private final WorkerLagProbe lagProbe;
  private final Ticker ticker;
  private final UnresponsiveNodes unresponsive;
  private final AtomicBoolean busy = new AtomicBoolean();

  /** The last time at which this node saw a batch start or had no slices to move. */
  private volatile long batchStartNanos;

  public SliceMoves(
      MembershipView view,
      Decisions decisions,
      KnownEpochs epochs,
      WorkerLagProbe lagProbe,
      Ticker ticker) {
    this.view = view;
    this.decisions = decisions;
    this.epochs = epochs;
    this.lagProbe = lagProbe;
    this.ticker = ticker;
    this.batchStartNanos = ticker.nanos();
    this.unresponsive = new UnresponsiveNodes(UnresponsiveNodes.LOST_AFTER, ticker);
  }

  /** Proposes the move steps that are due. Called periodically; never blocks. */
  public void run() {
    ClusterState state = view.get();
    if (state.metadata().getSlicesList().stream().noneMatch(SliceMoves::isPlannedOrMoving)) {
      batchStartNanos = ticker.nanos();
      return;
    }
    if (!decisions.isInitiator() || !busy.compareAndSet(false, true)) {
      return;
    }
    Futures.onCompletion(
        epochs.of(state.nodes()).thenCompose(nodeEpochs -> advance(state, due(state, nodeEpochs))),
        (advanced, failure) -> {
          busy.set(false);
          if (failure != null) {
            LOG.info("Cannot advance slice moves; will retry: {}", failure.getMessage());
          } else if (advanced) {
            run(); // More steps may be due.
          }
        });
  }

  private static boolean isPlannedOrMoving(Slice slice) {
    return slice.getPlannedReplicasCount() + slice.getNextReplicasCount() > 0;
  }

  /** Advances the given slices. The result is true if there were any. */
  private CompletionStage<Boolean> advance(ClusterState state, List<Integer> due) {
    return due.isEmpty()
        ? CompletableFuture.completedFuture(false)
        : decisions.propose(command(state, due, true)).thenApply(done -> true);
  }

  /**
   * Builds a command that advances each slice by one step, unless the slice has changed since
   * {@code state}.
   *
   * @param needNoRows whether to advance only slices for which no node still awaits rows
   */
  static MetadataCommand command(ClusterState state, List<Integer> slices, boolean needNoRows) {
    AdvanceSlices.Builder advance = AdvanceSlices.newBuilder();
    for (int slice : slices) {
      advance
          .addSlicesBuilder()
          .setSlice(slice)
          .setNeedsNoRows(needNoRows)
          .setChangedEpoch(state.metadata().getSlices(slice).getChangedEpoch());
    }
    return MetadataCommand.newBuilder().setAdvanceSlices(advance).build();
  }

  private List<Integer> due(ClusterState state, Map<String, Long> nodeEpochs) {
    unresponsive.note(state.nodes(), nodeEpochs.keySet());
    List<Slice> slices = state.metadata().getSlicesList();
    List<Integer> due = new ArrayList<>();
    int moving = 0;
    for (int i = 0; i < slices.size(); i++) {
      Slice slice = slices.get(i);
      if (slice.getNextReplicasCount() > 0) {
        moving++;
        if (slice.getNextAreRead()
            ? MoveQuorums.of(state, i).canFinish(nodeEpochs, unresponsive::isLost)
            : new SliceHolders(slice).needNoRows()) {
          due.add(i);
        }
      }
    }
    boolean calm = lagProbe.isCalm();
    boolean groupsMove =
        state.groups().stream().anyMatch(group -> group.getPlannedReplicasCount() > 0);
    if ((moving == 0 && (calm || !groupsMove))
        || ticker.nanos() - batchStartNanos > BATCH_NANOS_MAX) {
      due.addAll(batch(slices, AT_ONCE - moving, calm ? Set.of() : nodeEpochs.keySet()));
    }
    return due;
  }

  /**
   * Selects the next batch of slices to move.
   *
   * @param spared nodes that should send to only one other node at a time. Must exclude lost nodes:
   *     each receiver waits a while for a lost node, and the slices are one replica short meanwhile
   */
  private List<Integer> batch(List<Slice> slices, int max, Set<String> spared) {
    List<Integer> batch = new ArrayList<>();
    Map<List<String>, List<String>> receivers = new HashMap<>();
    for (int i = 0; i < slices.size() && batch.size() < max; i++) {
      Slice slice = slices.get(i);
      if (slice.getNextReplicasCount() == 0 && slice.getPlannedReplicasCount() > 0) {
        List<String> sources = without(slice.getReplicasList(), slice.getPlannedReplicasList());
        List<String> newcomers = without(slice.getPlannedReplicasList(), slice.getReplicasList());
        if (Collections.disjoint(sources, spared)
            || receivers.computeIfAbsent(sources, first -> newcomers).equals(newcomers)) {
          batch.add(i);
          batchStartNanos = ticker.nanos();
        }
      }
    }
    return batch;
  }

  private static List<String> without(List<String> nodes, List<String> others) {
    return nodes.stream().filter(node -> !others.contains(node)).sorted().toList();
  }
}
