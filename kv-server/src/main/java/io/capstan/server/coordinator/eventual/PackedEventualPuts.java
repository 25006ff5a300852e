package io.capstan.server.coordinator.eventual;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.eventual.EventualWrites.CompletedWrite;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.PackedWriteResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Placements;
import io.capstan.server.observability.stages.Stages;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedPuts;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Packed puts in EVENTUAL keyspaces (quorums.md Q14). The rows of each replica set share one quorum
 * write, with one request per replica. If any put needs more, all of its set are deferred to {@link
 * EventualWrites}. Thread-safe.
 */
public final class PackedEventualPuts {
  private static final Logger LOG = LoggerFactory.getLogger(PackedEventualPuts.class);

  private final SliceQuorums quorum;
  private final Placements placements;
  private final WriteStamps stamps;
  private final Ticker ticker;
  private final RowBudget budget;

  public PackedEventualPuts(
      SliceQuorums quorum,
      Placements placements,
      WriteStamps stamps,
      Ticker ticker,
      RowBudget budget) {
    this.quorum = quorum;
    this.placements = placements;
    this.stamps = stamps;
    this.ticker = ticker;
    this.budget = budget;
  }

  /** Divides a pack that {@code PackingRules} allows by replica set. No subpack fails. */
  public List<Subpack<PackedPutsResponse>> putAll(EventualContext context, PackedPuts puts) {
    List<ReplicaKey> keys = context.keys(puts.getKeysList());
    return ReplicaGroups.<PackedPutsResponse>divide(
        context,
        keys,
        Deferred.UNSENT,
        set ->
            List.of(
                new Subpack<>(set, stages -> admit(context, puts, set, set.select(keys), stages))
                    .recovering(PackedEventualPuts::deferral)));
  }

  /** Leaves rejected puts to the single path, which gives each its own result. */
  private static PackedPutsResponse deferral(Throwable failure) {
    if (!(Futures.unwrap(failure) instanceof CapstanException)) {
      LOG.error("packed puts failed", failure);
      return Deferred.SENT;
    }
    return CapstanException.from(failure).failure().definite() ? Deferred.UNSENT : Deferred.SENT;
  }

  private CompletionStage<PackedPutsResponse> admit(
      EventualContext context,
      PackedPuts puts,
      PackPositions set,
      List<ReplicaKey> keys,
      Stages stages) {
    long bytes =
        set.bytes(puts.getKeysList())
            + set.bytes(puts.getValuesList())
            + (long) set.size() * Footprints.REQUEST_BYTES;
    return budget.admitWrite(context, bytes, () -> write(context, puts, set, keys, stages));
  }

  /** Writes the rows of one replica set. Throws before anything is sent if a put is invalid. */
  private CompletionStage<PackedPutsResponse> write(
      EventualContext context,
      PackedPuts puts,
      PackPositions set,
      List<ReplicaKey> keys,
      Stages stages) {
    if (isFenced(context)) {
      return CompletableFuture.completedFuture(Deferred.UNSENT);
    }
    RequestQuorum rules = RequestQuorum.ofWrite(context);
    QuorumRule needed = rules.write(context.replicas(keys.get(0).slice()));
    List<Stamp> checked = stamps.ofAll(set.select(puts.getStampsList()));
    List<ReplicaWrite> rows = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      Stamp stamp = checked.get(i);
      EventualWrites.requireLaterThanPurge(context, keys.get(i).slice(), stamp);
      rows.add(
          new ReplicaWrite(
              keys.get(i),
              EventualWrites.row(puts.getValues(set.get(i)), puts.getTtlMillis(), stamp)));
    }
    return quorum
        .timed(stages)
        .writeAll(rows, needed, context.request().deadlineNanos())
        .handle((done, failure) -> {
          if (failure != null) {
            return failed(context, CapstanException.from(failure));
          }
          return hasMoved(context.state(), keys) || isFenced(context)
              ? Deferred.SENT
              : answer(context, rows, rules, needed, done);
        });
  }

  private boolean isFenced(EventualContext context) {
    return ReadOnlyFence.isRaised(context.state(), context.keyspace(), placements.now());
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
