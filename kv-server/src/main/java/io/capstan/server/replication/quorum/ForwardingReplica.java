package io.capstan.server.replication.quorum;

import io.capstan.server.core.Row;
import io.capstan.server.replication.quorum.merkle.MerkleRequest;
import io.capstan.server.replication.quorum.merkle.MerkleResponse;
import io.capstan.server.replication.quorum.merkle.SliceSum;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A base class for decorators that forwards calls to another replica. Thread-safe. */
public abstract class ForwardingReplica implements Replica {
  private final Replica forwarded;

  public ForwardingReplica(Replica forwarded) {
    this.forwarded = forwarded;
  }

  @Override
  public boolean isReachable() {
    return forwarded.isReachable();
  }

  @Override
  public boolean hasRoomFor(Row row) {
    return forwarded.hasRoomFor(row);
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return forwarded.store(key, row);
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return forwarded.read(key);
  }

  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    return forwarded.page(request);
  }

  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    return forwarded.sum(keyspaceIncarnation, slice);
  }

  @Override
  public CompletionStage<KnownRows.Others> others(KnownRows known) {
    return forwarded.others(known);
  }

  @Override
  public CompletionStage<MerkleResponse> tree(MerkleRequest question) {
    return forwarded.tree(question);
  }
}
