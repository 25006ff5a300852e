package io.capstan.server.eventual.crdt;

import io.capstan.ring.CrdtKey;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.quorum.Confirmation;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.KeyRows;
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
import org.jspecify.annotations.Nullable;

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
        .thenCompose(row -> isLarge(row) ? onWorker(row) : CompletableFuture.completedFuture(row));
  }

  @Override
  public CompletionStage<Confirmation<Optional<Row>>> confirm(ReplicaKey key, Leaf leaf) {
    return remote
        .confirm(key, leaf)
        .thenCompose(response ->
            isLarge(response.others()) || isConfirmedCrdt(key, response)
                ? onWorker(response)
                : CompletableFuture.completedFuture(response));
  }

  @Override
  public CompletionStage<Confirmation<KeyRows>> confirmAll(
      List<ReplicaKey> keys, List<@Nullable Leaf> leaves) {
    return remote.confirmAll(keys, leaves);
  }

  /** Returns true if the coordinator's own state, of unknown size, will be decoded next. */
  private static boolean isConfirmedCrdt(ReplicaKey key, Confirmation<?> response) {
    return !response.confirmed().isEmpty() && CrdtKey.containing(key.key()).isPresent();
  }

  private static boolean isLarge(Optional<Row> row) {
    return row.filter(found -> found.isCrdt() && found.payload().size() > LARGE_BYTES).isPresent();
  }

  private <T> CompletionStage<T> onWorker(T response) {
    return CompletableFuture.supplyAsync(() -> response, workers);
  }
}
