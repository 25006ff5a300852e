package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A decorator for the local replica that repairs corrupt rows from the other replicas, and consults
 * them about rows older than the purge time. A write to a corrupt row fails unless enough replicas
 * respond, because the corrupt row may be the newer one. Thread-safe.
 */
public final class RepairingReplica extends ForwardingReplica {
  private static final Logger LOG = LoggerFactory.getLogger(RepairingReplica.class);

  /** The tombstone that replaces a corrupt row that no other replica has. */
  private static final Row NOTHING = Row.tombstone(new Stamp(HybridTime.ZERO, 0, 0, 0));

  private final LocalReplica own;
  private final Function<ReplicaKey, Others> others;
  private final ClosedStamps closed;
  private final IntFunction<Coverage> coverage;
  private final LocalReplica takingOldRows;

  /** The completeness of this node's copy of a slice. */
  public enum Coverage {
    /** The slice has moved away, so rows stored now would never be removed. */
    NONE,
    /** The node is still missing rows, so the absence of a row proves nothing. */
    SOME,
    /** The node has all the rows that it should. */
    WHOLE
  }

  /**
   * The other replicas of a key.
   *
   * @param suffice tests whether some of them cover every write that this replica acknowledged
   */
  public record Others(List<Replica> replicas, Predicate<List<Replica>> suffice) {
    /** Creates a set of which any {@code needed} suffice. */
    public Others(List<Replica> replicas, int needed) {
      this(replicas, responders -> responders.size() >= needed);
    }
  }

  /**
   * Wraps the local replica.
   *
   * @param closed counts the rows rejected as too old
   * @param coverage returns how much of a slice this node currently holds
   */
  public RepairingReplica(
      LocalReplica own,
      Function<ReplicaKey, Others> others,
      ClosedStamps closed,
      IntFunction<Coverage> coverage) {
    super(own);
    this.own = own;
    this.others = others;
    this.closed = closed;
    this.coverage = coverage;
    this.takingOldRows = own.takingOldRows();
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return storeVerified(key, row)
        .exceptionallyCompose(failure ->
            CapstanException.from(failure).failure() == Failure.CORRUPT_ROW
                ? repair(key, row, failure)
                : CompletableFuture.failedFuture(failure));
  }

  /** Repeats the rows singly if one needs the other replicas. Storing a row twice is harmless. */
  @Override
  public CompletionStage<List<Stored>> storeAll(List<ReplicaWrite> rows) {
    return own.storeAll(rows)
        .exceptionallyCompose(failure ->
            switch (CapstanException.from(failure).failure()) {
              case CORRUPT_ROW, STAMP_TOO_OLD -> Stored.ofEach(rows, this::storeAgain);
              default -> CompletableFuture.failedFuture(failure);
            });
  }

  private CompletionStage<Stored> storeAgain(ReplicaWrite write) {
    return storeIfHeld(write.key(), () -> store(write.key(), write.row()));
  }

  /** Stores a row. A row that is too old is accepted only if enough other replicas have it. */
  private CompletionStage<Stored> storeVerified(ReplicaKey key, Row row) {
    return own.store(key, row)
        .exceptionallyCompose(failure ->
            CapstanException.from(failure).failure() == Failure.STAMP_TOO_OLD
                ? verifyOldRow(key, row, failure, verified -> takingOldRows.store(key, verified))
                : CompletableFuture.failedFuture(failure));
  }

  /** The destination of an old row that the other replicas have vouched for. */
  public interface Sink {
    CompletionStage<Stored> store(Row verified);
  }

  /** Verifies a row from before the purge time like {@link #store}, but stores it in a sink. */
  public CompletionStage<Stored> storeOld(ReplicaKey key, Row row, Sink sink) {
    long purgedMillis = closed.purgedMillis(key.keyspaceIncarnation(), key.slice());
    try {
      return verifyOldRow(key, row, MergedBatch.tooOld(purgedMillis), sink);
    } catch (CapstanException unknownKeyspace) {
      return CompletableFuture.failedFuture(unknownKeyspace);
    }
  }

  /**
   * Decides on a row older than the purge time by polling the other replicas (tombstones.md Q4). If
   * at least half of the replicas have the row or a newer one, this replica must have lost it and
   * stores their latest row. If a majority lacks it, it was purged and is rejected. Incomplete
   * replicas, including this one, do not vote.
   */
  private CompletionStage<Stored> verifyOldRow(
      ReplicaKey key, Row row, Throwable refusal, Sink sink) {
    Others peers = others.apply(key);
    if (row.isCrdt()) {
      return readFromAll(key, peers)
          .thenCombine(
              own.read(key),
              (found, stored) ->
                  verifyOldState(key, row, found, stored.isPresent(), peers, refusal, sink))
          .thenCompose(Function.identity());
    }
    return readFromAll(key, peers)
        .thenCompose(found -> {
          int own = coverage.apply(key.slice()) == Coverage.WHOLE ? 1 : 0;
          long voting = (long) peers.replicas().size() - found.incomplete() + own;
          List<Row> matching = found.asLateAs(row);
          Row latest = matching.stream().reduce(row, RepairingReplica::later);
          if (!matching.isEmpty() && 2L * matching.size() >= voting) {
            return storeLatest(key, row, latest, refusal, sink);
          }
          boolean wasDeleted = latest.isDeleted() && !row.isDeleted();
          if (wasDeleted || 2L * (found.rows().size() + own - matching.size()) > voting) {
            return refuse(key, refusal);
          }
          return tooFewResponded();
        });
  }

  /**
   * Decides on an old state of a CRDT. If at least half of the replicas have the CRDT, this replica
   * merges their states instead, because no new update that old may enter any replica.
   */
  private CompletionStage<Stored> verifyOldState(
      ReplicaKey key,
      Row row,
      Found found,
      boolean isStored,
      Others peers,
      Throwable refusal,
      Sink sink) {
    int own = coverage.apply(key.slice()) == Coverage.WHOLE ? 1 : 0;
    long voting = (long) peers.replicas().size() - found.incomplete() + own;
    List<Row> states = found.rows().stream().flatMap(Optional::stream).filter(Row::isCrdt).toList();
    long having = states.size() + (isStored ? own : 0L);
    if (2 * (found.rows().size() + own - having) > voting) {
      return refuse(key, refusal);
    }
    if (2 * having < voting || states.isEmpty()) {
      return tooFewResponded();
    }
    Row merged = states.stream().reduce(RepairingReplica::later).orElseThrow();
    boolean isIncluded = later(merged, row).version().equals(merged.version());
    return storeIfHeld(key, () -> sink.store(merged))
        .thenApply(done -> isIncluded ? done : new Stored(Fate.SUPERSEDED, done.hadValue()));
  }

  private static CompletionStage<Stored> tooFewResponded() {
    return CompletableFuture.failedFuture(
        CapstanException.of(
            Failure.UNAVAILABLE,
            "the row is older than the purge time, and too few replicas responded to verify it"));
  }

  /**
   * Stores the other replicas' latest row. If that is a tombstone, the incoming row is still
   * rejected, so that the sender deletes it.
   */
  private CompletionStage<Stored> storeLatest(
      ReplicaKey key, Row row, Row latest, Throwable refusal, Sink sink) {
    CompletionStage<Stored> taken = storeIfHeld(key, () -> sink.store(latest));
    if (latest.isDeleted() && !row.isDeleted()) {
      return taken.thenCompose(done -> refuse(key, refusal));
    }
    return latest.version().equals(row.version())
        ? taken
        : taken.thenApply(done -> new Stored(Fate.SUPERSEDED, done.hadValue()));
  }

  /** Stores a row, unless the slice moved away while the other replicas were polled. */
  private CompletionStage<Stored> storeIfHeld(
      ReplicaKey key, Supplier<CompletionStage<Stored>> store) {
    return coverage.apply(key.slice()) == Coverage.NONE
        ? CompletableFuture.failedFuture(
            CapstanException.of(
                Failure.EPOCH_STALE, "slice %d has moved to other nodes".formatted(key.slice())))
        : store.get();
  }

  private CompletionStage<Stored> refuse(ReplicaKey key, Throwable refusal) {
    long count = closed.refuse();
    if (Long.bitCount(count) == 1) { // log at powers of two: a stale disk sends many such rows
      LOG.warn(
          "Rejected a row that was already deleted and purged, in slice {} of keyspace incarnation"
              + " {} ({} since startup). A node may be running on an outdated copy of its rows",
          key.slice(),
          Integer.toUnsignedString(key.keyspaceIncarnation()),
          count);
    }
    return CompletableFuture.failedFuture(refusal);
  }

  private static Row later(Row a, Row b) {
    return LastWriteWins.merge(a, b).row();
  }

  /** Returns the slice's digest, first repairing any corrupt rows that the scan finds. */
  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    return own.sum(keyspaceIncarnation, slice)
        .exceptionallyCompose(failure ->
            CapstanException.from(failure).failure() == Failure.CORRUPT_ROW
                ? repairCorruptRows(failure).thenCompose(all -> own.sum(keyspaceIncarnation, slice))
                : CompletableFuture.failedFuture(failure));
  }

  private CompletionStage<?> repairCorruptRows(Throwable failure) {
    CompletionStage<?> all = CompletableFuture.completedFuture(null);
    for (ReplicaKey key : own.takeDamaged()) {
      all = all.thenCompose(before -> repair(key, null, failure));
    }
    return all;
  }

  /**
   * Replaces a corrupt row with the other replicas' latest row, and then stores the incoming row as
   * usual.
   *
   * @param row the incoming row, or null if there is none
   */
  private CompletionStage<Stored> repair(ReplicaKey key, @Nullable Row row, Throwable failure) {
    Others peers = others.apply(key);
    return readFromAll(key, peers)
        .thenCompose(found -> {
          if (!peers.suffice().test(found.responders())) {
            return CompletableFuture.failedFuture(failure);
          }
          Row latest =
              found.rows().stream()
                  .flatMap(Optional::stream)
                  .reduce(NOTHING, RepairingReplica::later);
          CompletionStage<Stored> repaired =
              storeIfHeld(key, () -> own.overwriteCorrupt(key, latest));
          return row == null ? repaired : repaired.thenCompose(stored -> storeVerified(key, row));
        });
  }

  /**
   * The other replicas' responses.
   *
   * @param rows the row of each replica that responded
   * @param incomplete the number of replicas that have lost rows and so cannot vote
   */
  private record Found(List<Replica> responders, List<Optional<Row>> rows, int incomplete) {
    /** Returns the rows that are at least as recent as the given one. */
    List<Row> asLateAs(Row row) {
      return rows.stream()
          .flatMap(Optional::stream)
          .filter(each -> LastWriteWins.stamp(each).compareTo(LastWriteWins.stamp(row)) >= 0)
          .toList();
    }
  }

  private static CompletionStage<Found> readFromAll(ReplicaKey key, Others peers) {
    CompletionStage<Found> answers =
        CompletableFuture.completedFuture(new Found(List.of(), List.of(), 0));
    for (Replica replica : peers.replicas()) {
      CompletionStage<Found> answer =
          replica
              .read(key)
              .thenApply(row -> new Found(List.of(replica), List.of(row), 0))
              .exceptionally(RepairingReplica::nothing);
      answers = answers.thenCombine(answer, RepairingReplica::combine);
    }
    return answers;
  }

  private static Found nothing(Throwable failure) {
    boolean incomplete = CapstanException.from(failure).failure() == Failure.NOT_CAUGHT_UP;
    return new Found(List.of(), List.of(), incomplete ? 1 : 0);
  }

  private static Found combine(Found some, Found more) {
    List<Optional<Row>> rows = new ArrayList<>(some.rows());
    rows.addAll(more.rows());
    List<Replica> responders = new ArrayList<>(some.responders());
    responders.addAll(more.responders());
    return new Found(responders, rows, some.incomplete() + more.incomplete());
  }
}
