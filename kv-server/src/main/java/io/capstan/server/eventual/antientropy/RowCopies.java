package io.capstan.server.eventual.antientropy;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Flushes;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The copying of rows from one replica to another. Confined to one thread, which it blocks.
 *
 * @param isOptional whether failures other than UNAVAILABLE are ignored
 */
record RowCopies(Replica from, Replica to, boolean isOptional, PeerTimeout timeout) {
  private static final int BATCH_KEYS = 256;
  private static final int SKIPPED_AT_ONCE = 4;

  /**
   * Copies a key's current row, which may no longer exist if its keyspace was dropped.
   *
   * @return whether anything changed
   */
  CompletionStage<Boolean> copy(ReplicaKey key) {
    return tolerant(from.read(key).thenCompose(row -> store(key, row.orElse(null))));
  }

  /**
   * Copies rows with one round trip per batch, whose size {@link KeyRows#BYTES_MAX} limits, and
   * returns how many changed.
   */
  int copyInBatches(List<ReplicaKey> keys, SliceComparison.Pace pace)
      throws ReplicaLostException, InterruptedException {
    int changed = 0;
    for (int next = 0; next < keys.size(); ) {
      List<ReplicaKey> batch = keys.subList(next, Math.min(keys.size(), next + BATCH_KEYS));
      KeyRows rows = timeout.answer(from.readAll(batch));
      List<CompletionStage<Boolean>> copies = new ArrayList<>();
      Flushes.after(() -> start(batch, rows, copies));
      next += copies.size();
      changed += awaitAll(copies);
      pace.afterPage();
    }
    return changed;
  }

  /**
   * Starts copying a prefix of the keys. Skipped rows are of unknown size, so only a few are read.
   */
  private void start(List<ReplicaKey> keys, KeyRows rows, List<CompletionStage<Boolean>> copies) {
    int end = Math.min(keys.size(), Math.max(1, rows.size()));
    for (int i = 0, skipped = 0; i < end && skipped < SKIPPED_AT_ONCE; i++) {
      skipped += rows.has(i) ? 0 : 1;
      copies.add(rows.has(i) ? tolerant(store(keys.get(i), rows.row(i))) : copy(keys.get(i)));
    }
  }

  /**
   * Stores a row that was read at the source. If the target rejects it as too old, most replicas
   * have purged it, so it is deleted at the source too (tombstones.md Q4).
   */
  CompletionStage<Boolean> store(ReplicaKey key, @Nullable Row row) {
    if (row == null) {
      return CompletableFuture.completedFuture(false);
    }
    return to.store(key, row)
        .thenApply(stored -> !stored.superseded())
        .exceptionallyCompose(refusal ->
            CapstanException.from(refusal).failure() == Failure.STAMP_TOO_OLD
                ? from.store(key, LastWriteWins.deletionOf(row)).thenApply(stored -> true)
                : CompletableFuture.failedFuture(refusal));
  }

  private CompletionStage<Boolean> tolerant(CompletionStage<Boolean> copy) {
    return copy.exceptionallyCompose(refusal ->
        isOptional && CapstanException.from(refusal).failure() != Failure.UNAVAILABLE
            ? CompletableFuture.completedFuture(false)
            : CompletableFuture.failedFuture(refusal));
  }

  /** Waits for the copies, clears the list, and returns how many of them changed a row. */
  int awaitAll(List<CompletionStage<Boolean>> copies)
      throws ReplicaLostException, InterruptedException {
    int changed = 0;
    for (CompletionStage<Boolean> copy : copies) {
      changed += timeout.answer(copy) ? 1 : 0;
    }
    copies.clear();
    return changed;
  }
}
