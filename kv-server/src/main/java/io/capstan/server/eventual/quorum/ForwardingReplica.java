package io.capstan.server.eventual.quorum;

import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.LeafRead;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.SliceSum;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A base class for decorators that forwards calls to another replica. {@link #storeAll} is not
 * forwarded, so that a decorator's {@link #store} sees every row. Neither are {@link #confirm} and
 * {@link #confirmAll}, which use its {@link #leaf} and its reads. Thread-safe.
 */
public abstract class ForwardingReplica implements Replica {
  private final Replica delegate;

  public ForwardingReplica(Replica delegate) {
    this.delegate = delegate;
  }

  @Override
  public boolean isReachable() {
    return delegate.isReachable();
  }

  @Override
  public boolean isLocal() {
    return delegate.isLocal();
  }

  @Override
  public long distanceNanos() {
    return delegate.distanceNanos();
  }

  @Override
  public boolean hasRoomFor(Row row) {
    return delegate.hasRoomFor(row);
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return delegate.store(key, row);
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return delegate.read(key);
  }

  @Override
  public CompletionStage<Optional<Row>> readUnsynced(ReplicaKey key) {
    return delegate.readUnsynced(key);
  }

  @Override
  public CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
    return delegate.readAll(keys);
  }

  @Override
  public @Nullable LeafRead leaf(ReplicaKey key, int bitsMax) {
    return delegate.leaf(key, bitsMax);
  }

  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    return delegate.page(request);
  }

  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    return delegate.sum(keyspaceIncarnation, slice);
  }

  @Override
  public CompletionStage<KnownRows.Others> others(KnownRows known) {
    return delegate.others(known);
  }

  @Override
  public CompletionStage<MerkleResponse> tree(MerkleRequest question) {
    return delegate.tree(question);
  }
}
