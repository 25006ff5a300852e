package io.capstan.server.eventual.quorum;

import io.capstan.server.core.quorum.LastWriteWins.Fate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The result of storing a row on one replica.
 *
 * @param fate the merge outcome of the incoming row
 * @param hadValue whether a live row existed at the time of the incoming stamp; false for a removal
 */
public record Stored(Fate fate, boolean hadValue) {
  /**
   * Stores each row, and returns the results in order once all have ended. Fails if any row fails.
   */
  public static CompletionStage<List<Stored>> ofEach(
      List<ReplicaWrite> rows, Function<ReplicaWrite, CompletionStage<Stored>> store) {
    if (rows.size() == 1) {
      return store.apply(rows.get(0)).thenApply(List::of);
    }
    List<CompletableFuture<Stored>> each = new ArrayList<>(rows.size());
    rows.forEach(write -> each.add(store.apply(write).toCompletableFuture()));
    // Rows mostly finish in order, so that allOf then has no callbacks to register.
    CompletableFuture<?> last =
        each.isEmpty() ? CompletableFuture.completedFuture(null) : each.get(each.size() - 1);
    return last.handle((stored, failure) -> each.toArray(new CompletableFuture<?>[0]))
        .thenCompose(CompletableFuture::allOf)
        .thenApply(all -> each.stream().map(CompletableFuture::join).toList());
  }

  /** Returns true if the replica kept a newer row instead. */
  public boolean superseded() {
    return fate == Fate.SUPERSEDED;
  }
}
