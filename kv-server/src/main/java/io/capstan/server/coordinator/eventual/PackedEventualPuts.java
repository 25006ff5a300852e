package io.capstan.server.coordinator.eventual;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.coordinator.eventual.EventualWrites.CompletedWrite;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.coordinator.request.Placements;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.PackedWriteResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedPuts;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Packed puts in EVENTUAL keyspaces (quorums.md Q14). All rows share one quorum write, with one
 * request per replica. If any put needs more, all are deferred to {@link EventualWrites}.
 * Thread-safe.
 */
public final class PackedEventualPuts {
  private final SliceQuorums quorum;
  private final Placements placements;
  private final WriteStamps stamps;
  private final Ticker ticker;

  public PackedEventualPuts(
      SliceQuorums quorum, Placements placements, WriteStamps stamps, Ticker ticker) {
    this.quorum = quorum;
    this.placements = placements;
    this.stamps = stamps;
    this.ticker = ticker;
  }

  /**
   * Writes a pack that {@code PackingRules} allows. Throws before anything is sent if any put must
   * be rejected.
   */
  public CompletionStage<PackedPutsResponse> putAll(EventualContext context, PackedPuts puts) {
    List<ReplicaKey> keys = new ArrayList<>(puts.getKeysCount());
    puts.getKeysList().forEach(key -> keys.add(context.key(key)));
    if (!context.shareStableReplicas(keys)) {
      return completedFuture(Deferred.UNSENT);
    }
    RequestQuorum rules = RequestQuorum.ofWrite(context);
    QuorumRule needed = rules.write(context.replicas(keys.get(0).slice()));
    List<ReplicaWrite> rows = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      Stamp stamp = stamps.of(puts.getStamps(i));
      EventualWrites.requireLaterThanPurge(context, keys.get(i).slice(), stamp);
      rows.add(
          new ReplicaWrite(
              keys.get(i), EventualWrites.row(puts.getValues(i), puts.getTtlMillis(), stamp)));
    }
    return quorum
        .writeAll(rows, needed, context.request().deadlineNanos())
        .handle(
            (done, failure) -> {
              if (failure != null) {
                return failed(context, CapstanException.from(failure));
              }
              return hasMoved(context.state(), keys)
                  ? Deferred.SENT
                  : answer(context, rows, rules, needed, done);
            });
  }

  /** Returns true if a quorum under {@code state} may not overlap a key's current replicas. */
  private boolean hasMoved(ClusterState state, List<ReplicaKey> keys) {
    ClusterState now = placements.now();
    return now.slicesChanged() != state.slicesChanged()
        && keys.stream().anyMatch(key -> PlacementRetries.hasChanged(state, now, key.slice()));
  }

  /** Defers the puts if there is time left, because one row may have failed the others. */
  private PackedPutsResponse failed(EventualContext context, CapstanException failure) {
    if (failure.failure().definite()) {
      return Deferred.UNSENT;
    }
    return context.request().deadlineNanos() - ticker.nanos() > 0
        ? Deferred.SENT
        : new Answered(OperationResponse.refused(failure.error()), Set.of());
  }

  private static Answered answer(
      EventualContext context,
      List<ReplicaWrite> rows,
      RequestQuorum rules,
      QuorumRule needed,
      PackedWriteResult done) {
    Stamp latest = LastWriteWins.stamp(rows.get(0).row());
    for (ReplicaWrite write : rows) {
      Stamp stamp = LastWriteWins.stamp(write.row());
      latest = stamp.compareTo(latest) > 0 ? stamp : latest;
    }
    boolean onMajority = rules.settled(needed.replicas()).isMetBy(done.shared().stored()::contains);
    var header =
        OutcomeHeader.newBuilder()
            .setSession(context.seenSettled(rules.scope(), latest))
            .setRowFloors(context.rowFloors(onMajority));
    if (context.header().getWantReceipt()) {
      header.setReceipt(
          EventualWrites.receipt(
              context, new CompletedWrite(0, needed.size(), done.shared(), onMajority)));
    }
    return new Answered(
        new OperationResponse(header.build(), Outcome.getDefaultInstance()), done.superseded());
  }
}
