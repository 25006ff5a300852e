package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;

/**
 * A decorator for the local replica that rejects anti-entropy writes to slices that this node no
 * longer holds. A slice can move while it is being compared, and rows stored afterward would never
 * be removed. Thread-safe.
 */
public final class HeldReplica extends ForwardingReplica {
  private final IntPredicate holds;

  public HeldReplica(Replica local, IntPredicate holds) {
    super(local);
    this.holds = holds;
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return holds.test(key.slice())
        ? super.store(key, row)
        : CompletableFuture.failedFuture(
            CapstanException.of(
                Failure.EPOCH_STALE, "slice %d has moved to other nodes".formatted(key.slice())));
  }
}
