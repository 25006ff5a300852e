package io.capstan.server.eventual.purge;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.ReplicaWriter;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A replica's handler of the steps of a tombstone GC round (tombstones.md Q4). Thread-safe. */
public final class PurgeParticipant {
  private final ClosedStamps closed;
  private final BooleanSupplier lacksRows;
  private final ReplicaWriter writer;
  private final LongSupplier youngestMillis;
  private final Supplier<Optional<CapstanException>> newFeatureRefusal;
  private final Executor blocking;

  /**
   * Creates an instance.
   *
   * @param lacksRows tests whether this node has lost rows that are not yet rebuilt
   * @param youngestMillis supplies the latest time, by the local clock, before which no write can
   *     still be in flight; throws if the clock is unreliable
   * @param newFeatureRefusal supplies the reason why features unknown to release 1 are disallowed,
   *     or empty if they are allowed
   * @param blocking a serial executor for blocking work
   */
  public PurgeParticipant(
      ClosedStamps closed,
      BooleanSupplier lacksRows,
      ReplicaWriter writer,
      LongSupplier youngestMillis,
      Supplier<Optional<CapstanException>> newFeatureRefusal,
      Executor blocking) {
    this.closed = closed;
    this.lacksRows = lacksRows;
    this.writer = writer;
    this.youngestMillis = youngestMillis;
    this.newFeatureRefusal = newFeatureRefusal;
    this.blocking = blocking;
  }

  /** Returns a lower bound on when a row becomes removable, for each scanned slice that has one. */
  public Map<KeyspaceSlice, Long> removableFromMillis() {
    return writer.trees().removableFromMillis();
  }

  /** Returns a digest of the scanned slices of each keyspace, which shows whether it is idle. */
  public Map<Integer, Long> digests() {
    Map<Integer, Long> digests = new TreeMap<>();
    writer
        .trees()
        .present()
        .forEach((slice, tree) ->
            digests.merge(slice.keyspaceIncarnation(), tree.total().high(), Long::sum));
    return digests;
  }

  /**
   * Stops accepting rows stamped before the cutoff until the round is decided. When the stage
   * completes, all rows accepted so far are durable.
   */
  public CompletionStage<Void> close(int keyspaceIncarnation, long round, PurgeHorizon through) {
    return CompletableFuture.supplyAsync(
            () -> {
              checkCanClose(through.latestMillis());
              persist(() -> closed.close(keyspaceIncarnation, round, through));
              return writer.flush();
            },
            blocking)
        .thenCompose(flushed -> flushed);
  }

  private void checkCanClose(long throughMillis) {
    newFeatureRefusal
        .get()
        .ifPresent(refusal -> {
          throw refusal;
        });
    if (lacksRows.getAsBoolean()) {
      throw CapstanException.of(
          Failure.NOT_CAUGHT_UP, "this node has lost rows and cannot take part in a purge");
    }
    long youngest = youngestMillis.getAsLong();
    if (throughMillis > youngest) {
      throw CapstanException.of(
          Failure.CLOCK_SKEW,
          "by this node's clock, stamps can be closed only up to %d because later writes may be in flight, but %d was requested"
              .formatted(youngest, throughMillis));
    }
  }

  /** Undoes {@link #close} for a failed round. */
  public CompletionStage<Void> release(int keyspaceIncarnation, long round) {
    return CompletableFuture.runAsync(
        () -> persist(() -> closed.release(keyspaceIncarnation, round)), blocking);
  }

  private interface FileWork {
    void run() throws IOException;
  }

  private static void persist(FileWork work) {
    try {
      work.run();
    } catch (IOException e) {
      throw CapstanException.of(
          Failure.REPLICA_FAILED, "this node cannot persist its purge state: " + e);
    }
  }
}
