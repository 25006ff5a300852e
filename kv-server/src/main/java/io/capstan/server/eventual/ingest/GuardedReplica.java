package io.capstan.server.eventual.ingest;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.LeafRead;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.KnownRows;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A decorator that refuses to read slices with deferred writes, which the read would miss. */
abstract class GuardedReplica extends ForwardingReplica {
  GuardedReplica(Replica local) {
    super(local);
  }

  abstract boolean hasDeferred(int keyspaceIncarnation, int slice);

  private boolean hasDeferred(ReplicaKey key) {
    return hasDeferred(key.keyspaceIncarnation(), key.slice());
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return hasDeferred(key) ? refused() : super.read(key);
  }

  @Override
  public CompletionStage<Optional<Row>> readUnsynced(ReplicaKey key) {
    return hasDeferred(key) ? refused() : super.readUnsynced(key);
  }

  @Override
  public @Nullable LeafRead leaf(ReplicaKey key, int bitsMax) {
    return hasDeferred(key) ? null : super.leaf(key, bitsMax);
  }

  @Override
  public CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
    for (ReplicaKey key : keys) {
      if (hasDeferred(key)) {
        return refused();
      }
    }
    return super.readAll(keys);
  }

  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    for (int slice : request.slices()) {
      if (hasDeferred(request.keyspaceIncarnation(), slice)) {
        return refused();
      }
    }
    return super.page(request);
  }

  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    return hasDeferred(keyspaceIncarnation, slice)
        ? refused()
        : super.sum(keyspaceIncarnation, slice);
  }

  @Override
  public CompletionStage<MerkleResponse> tree(MerkleRequest request) {
    return hasDeferred(request.keyspaceIncarnation(), request.slice())
        ? refused()
        : super.tree(request);
  }

  @Override
  public CompletionStage<KnownRows.Others> others(KnownRows known) {
    return hasDeferred(known.keyspaceIncarnation(), known.slice())
        ? refused()
        : super.others(known);
  }

  private static <T> CompletionStage<T> refused() {
    return CompletableFuture.failedFuture(refusal());
  }

  static CapstanException refusal() {
    return CapstanException.of(
        Failure.NOT_CAUGHT_UP, "this node is still receiving the slice; try again shortly");
  }
}
