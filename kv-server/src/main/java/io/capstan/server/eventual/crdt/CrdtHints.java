package io.capstan.server.eventual.crdt;

import io.capstan.runtime.Futures;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.HintKeeper;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.ToLongFunction;

/**
 * Hinted handoff for CRDTs. A hint only names the row, and delivery sends the recent part of this
 * node's state. A stored update could otherwise surface long after its time, inside a hint with a
 * recent stamp, which folding must rule out (crdts.md Q10).
 *
 * @param horizons returns the GC horizon of a row's slice
 */
public record CrdtHints(Replica local, ToLongFunction<ReplicaKey> horizons, Executor workers) {
  /** Hints are small whatever the size of their states, so a page of them must be throttled. */
  private static final int STATES_AT_ONCE = 4;

  /** States up to this size travel to another region without waiting for each other. */
  private static final int SMALL_BYTES = 2 << 10;

  /** Returns a keeper that stores hints for CRDTs without their content. */
  public static HintKeeper keeper(HintKeeper hints) {
    return (node, key, row) ->
        hints.keep(node, key, row.isCrdt() ? CrdtRows.withoutContent(row) : row);
  }

  /** Returns a view of a hint's target that receives the local state in place of such a hint. */
  public Replica target(Replica target) {
    return new ForwardingReplica(target) {
      private final Queue<CompletionStage<?>> inFlight = new ArrayDeque<>();

      @Override
      public synchronized CompletionStage<Stored> store(ReplicaKey key, Row hint) {
        if (!hint.isCrdt()) {
          return super.store(key, hint);
        }
        CompletionStage<?> mayStart =
            inFlight.size() < STATES_AT_ONCE
                ? CompletableFuture.completedFuture(null)
                : inFlight.remove();
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletionStage<Stored> sent =
            mayStart.thenComposeAsync(done -> send(key, target, released), workers);
        Futures.onCompletion(sent, (stored, failure) -> released.complete(null));
        inFlight.add(released);
        return sent;
      }
    };
  }

  private CompletionStage<Stored> send(
      ReplicaKey key, Replica target, CompletableFuture<Void> released) {
    return local
        .read(key)
        .thenCompose(state ->
            state
                .filter(Row::isCrdt)
                .map(row -> CrdtRows.since(row, horizons.applyAsLong(key)))
                .map(row -> send(key, row, target, released))
                .orElseGet(() ->
                    CompletableFuture.completedFuture(
                        new Stored(LastWriteWins.Fate.KNOWN, false))));
  }

  private static CompletionStage<Stored> send(
      ReplicaKey key, Row state, Replica target, CompletableFuture<Void> released) {
    if (target.isDistant() && state.payload().size() <= SMALL_BYTES) {
      released.complete(null);
    }
    return target.store(key, state);
  }
}
