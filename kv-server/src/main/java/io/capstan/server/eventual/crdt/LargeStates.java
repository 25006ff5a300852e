package io.capstan.server.eventual.crdt;

import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.observability.tracing.Span;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** A decorator that moves responses with large CRDT states, which are slow to merge, to workers. */
public final class LargeStates extends ForwardingReplica {
  private static final int LARGE_BYTES = 16 << 10;

  private final Replica remote;
  private final Executor workers;

  public LargeStates(Replica remote, Executor workers) {
    super(remote);
    this.remote = remote;
    this.workers = workers;
  }

  @Override
  public Replica under(Span parent) {
    return new LargeStates(remote.under(parent), workers);
  }

  @Override
  public CompletionStage<List<Stored>> storeAll(List<ReplicaWrite> rows) {
    return remote.storeAll(rows);
  }

  @Override
  public CompletionStage<Optional<Row>> readUnsynced(ReplicaKey key) {
    return read(key);
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return remote
        .read(key)
        .thenCompose(
            row ->
                row.filter(found -> found.isCrdt() && found.payload().size() > LARGE_BYTES)
                        .isPresent()
                    ? CompletableFuture.supplyAsync(() -> row, workers)
                    : CompletableFuture.completedFuture(row));
  }
}
