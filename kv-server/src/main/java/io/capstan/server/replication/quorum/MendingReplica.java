package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's own replicas, which get a row back that the disk has damaged: a write to it is merged
 * with what the other replicas have, and takes its place. Without enough of them it fails, because
 * the damaged row may be the later one.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class MendingReplica extends ForwardingReplica {
  private static final Logger LOG = LoggerFactory.getLogger(MendingReplica.class);

  /** In the place of a damaged row that nobody else has any more. */
  private static final Row NOTHING = Row.tombstone(new Stamp(HybridTime.ZERO, 0, 0, 0));

  private final LocalReplica own;
  private final Function<ReplicaKey, Others> others;
  private final ClosedStamps closed;
  private final IntFunction<Part> parts;
  private final LocalReplica takingOldRows;

  /** How much of a slice this node has. */
  public enum Part {
    /** It has given the slice away: rows that still came would stay for ever. */
    NONE,
    /** It has yet to get rows, so that it cannot say what was never there. */
    SOME,
    /** All that it must have. */
    WHOLE
  }

  /**
   * The other replicas of a key.
   *
   * @param needed how many of them know together what this one had answered for
   */
  public record Others(List<Replica> replicas, int needed) {}

  /**
   * Changes what these replicas do with rows that they cannot judge alone.
   *
   * @param closed counts the old rows that are refused
   * @param parts what this node has of a slice now
   */
  public MendingReplica(
      LocalReplica own,
      Function<ReplicaKey, Others> others,
      ClosedStamps closed,
      IntFunction<Part> parts) {
    super(own);
    this.own = own;
    this.others = others;
    this.closed = closed;
    this.parts = parts;
    this.takingOldRows = own.takingOldRows();
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return judged(key, row)
        .exceptionallyCompose(
            failure ->
                CapstanException.from(failure).failure() == Failure.CORRUPT_ROW
                    ? mend(key, row, failure)
                    : CompletableFuture.failedFuture(failure));
  }

  /** Stores a row; one that seems too old only when others have it. */
  private CompletionStage<Stored> judged(ReplicaKey key, Row row) {
    return own.store(key, row)
        .exceptionallyCompose(
            failure ->
                CapstanException.from(failure).failure() == Failure.STAMP_TOO_OLD
                    ? judge(key, row, failure)
                    : CompletableFuture.failedFuture(failure));
  }

  /**
   * Takes what the others have in the place of an old row when half of the replicas or more have
   * it, so that this one must have lost it (protocols.md Q4). When most lack it, it was removed
   * from all, and would come back. Replicas that lack rows have no vote, this one neither.
   */
  private CompletionStage<Stored> judge(ReplicaKey key, Row row, Throwable refusal) {
    Others asked = others.apply(key);
    return ask(key, asked)
        .thenCompose(
            found -> {
              int own = parts.apply(key.slice()) == Part.WHOLE ? 1 : 0;
              long voting = (long) asked.replicas().size() - found.incomplete() + own;
              List<Row> having = found.asLateAs(row);
              Row latest = having.stream().reduce(row, MendingReplica::later);
              if (!having.isEmpty() && 2L * having.size() >= voting) {
                return take(key, row, latest, refusal);
              }
              boolean wasDeleted = latest.isDeleted() && !row.isDeleted();
              if (wasDeleted || 2L * (found.rows().size() + own - having.size()) > voting) {
                return refuse(key, refusal);
              }
              return CompletableFuture.failedFuture(
                  CapstanException.of(
                      Failure.UNAVAILABLE,
                      "too few replicas say whether they have a row that is as old as this"));
            });
  }

  /**
   * Stores what the others have. A row that was deleted since is refused all the same, so that it
   * goes where it came from.
   */
  private CompletionStage<Stored> take(ReplicaKey key, Row row, Row latest, Throwable refusal) {
    CompletionStage<Stored> taken = held(key, () -> takingOldRows.store(key, latest));
    if (latest.isDeleted() && !row.isDeleted()) {
      return taken.thenCompose(done -> refuse(key, refusal));
    }
    return latest.version().equals(row.version())
        ? taken
        : taken.thenApply(done -> new Stored(Fate.SUPERSEDED, done.hadValue()));
  }

  /** Stores a row, unless the slice has gone to other nodes while these were asked. */
  private CompletionStage<Stored> held(ReplicaKey key, Supplier<CompletionStage<Stored>> store) {
    return parts.apply(key.slice()) == Part.NONE
        ? CompletableFuture.failedFuture(
            CapstanException.of(
                Failure.EPOCH_STALE, "slice %d has gone to other nodes".formatted(key.slice())))
        : store.get();
  }

  private CompletionStage<Stored> refuse(ReplicaKey key, Throwable refusal) {
    long count = closed.refuse();
    if (Long.bitCount(count) == 1) { // the first, the second, the fourth: an old disk brings many
      LOG.warn(
          "A row that was deleted and purged has come again, in slice {} of keyspace incarnation {},"
              + " and is refused ({} since the start). Some node may run on an old copy of its rows",
          key.slice(),
          Integer.toUnsignedString(key.keyspaceIncarnation()),
          count);
    }
    return CompletableFuture.failedFuture(refusal);
  }

  private static Row later(Row a, Row b) {
    return LastWriteWins.merge(a, b).row();
  }

  /** Reading a whole slice finds rows that nobody has written or read for long. */
  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    return own.sum(keyspaceIncarnation, slice)
        .exceptionallyCompose(
            failure ->
                CapstanException.from(failure).failure() == Failure.CORRUPT_ROW
                    ? mendDamaged(failure).thenCompose(all -> own.sum(keyspaceIncarnation, slice))
                    : CompletableFuture.failedFuture(failure));
  }

  private CompletionStage<?> mendDamaged(Throwable failure) {
    CompletionStage<?> all = CompletableFuture.completedFuture(null);
    for (ReplicaKey key : own.takeDamaged()) {
      all = all.thenCompose(before -> mend(key, null, failure));
    }
    return all;
  }

  /**
   * Puts what the others have in the place of a damaged row. One that has come since is then judged
   * as any other.
   *
   * @param row that has come since; null: none has
   */
  private CompletionStage<Stored> mend(ReplicaKey key, @Nullable Row row, Throwable failure) {
    Others asked = others.apply(key);
    return ask(key, asked)
        .thenCompose(
            found -> {
              if (found.rows().size() < asked.needed()) {
                return CompletableFuture.failedFuture(failure);
              }
              Row latest =
                  found.rows().stream()
                      .flatMap(Optional::stream)
                      .reduce(NOTHING, MendingReplica::later);
              CompletionStage<Stored> mended = held(key, () -> own.mend(key, latest));
              return row == null ? mended : mended.thenCompose(stored -> judged(key, row));
            });
  }

  /**
   * What others have.
   *
   * @param rows of those that have answered
   * @param incomplete how many have lost rows, and so cannot say
   */
  private record Found(List<Optional<Row>> rows, int incomplete) {
    /** Those that are another one, or a later one of its key. */
    List<Row> asLateAs(Row row) {
      return rows.stream()
          .flatMap(Optional::stream)
          .filter(each -> LastWriteWins.stamp(each).compareTo(LastWriteWins.stamp(row)) >= 0)
          .toList();
    }
  }

  private static CompletionStage<Found> ask(ReplicaKey key, Others asked) {
    CompletionStage<Found> answers =
        CompletableFuture.completedFuture(new Found(new ArrayList<>(), 0));
    for (Replica replica : asked.replicas()) {
      CompletionStage<Found> answer =
          replica
              .read(key)
              .thenApply(row -> new Found(List.of(row), 0))
              .exceptionally(MendingReplica::nothing);
      answers = answers.thenCombine(answer, MendingReplica::both);
    }
    return answers;
  }

  private static Found nothing(Throwable failure) {
    boolean incomplete = CapstanException.from(failure).failure() == Failure.NOT_CAUGHT_UP;
    return new Found(List.of(), incomplete ? 1 : 0);
  }

  private static Found both(Found some, Found more) {
    List<Optional<Row>> rows = new ArrayList<>(some.rows());
    rows.addAll(more.rows());
    return new Found(rows, some.incomplete() + more.incomplete());
  }
}
