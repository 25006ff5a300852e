package io.capstan.server.coordinator;

import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.replication.quorum.ReplicaKey;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Lookups of the entry ids that a CRDT has removed. Concurrent lookups in one CRDT share a read,
 * because a load puts many parts of a CRDT at once, and its state can be large. Thread-safe.
 */
final class RemovedEntries {
  private record Read(ReplicaKey key, int needed) {}

  private final CrdtSnapshots rows;
  private final Executor workers;
  private final Map<Read, CompletableFuture<CrdtState>> inFlight = new ConcurrentHashMap<>();

  RemovedEntries(CrdtSnapshots rows, Executor workers) {
    this.rows = rows;
    this.workers = workers;
  }

  /**
   * Returns whether the state on {@code needed} replicas has removed an id. A failed read yields
   * false, so that the lookup never fails a write.
   */
  CompletionStage<Boolean> contains(EventualContext context, CrdtKey crdt, long id, int needed) {
    Read read = new Read(context.key(crdt.row()), needed);
    CompletableFuture<CrdtState> own = new CompletableFuture<>();
    CompletableFuture<CrdtState> shared = inFlight.putIfAbsent(read, own);
    if (shared == null) {
      var unused =
          CompletableFuture.completedFuture(crdt.row())
              .thenCompose(key -> rows.row(context, key, needed))
              .thenApplyAsync(row -> CrdtRows.decode(row.orElse(null)), workers)
              .exceptionally(failure -> CrdtState.getDefaultInstance())
              .thenAccept(
                  state -> {
                    inFlight.remove(read);
                    own.complete(state);
                  });
    }
    return (shared == null ? own : shared).thenApply(state -> Entries.isRemoved(state, id));
  }
}
