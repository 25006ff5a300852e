package io.capstan.faults;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.eventual.quorum.WriteResult;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** An EVENTUAL coordinator that forwards all calls to the real one. Subclasses inject bugs. */
public abstract class ForwardingSliceQuorums implements SliceQuorums {
  private final SliceQuorums own;

  protected ForwardingSliceQuorums(SliceQuorums own) {
    this.own = own;
  }

  @Override
  public CompletionStage<WriteResult> write(
      ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos) {
    return own.write(key, row, needed, deadlineNanos);
  }

  @Override
  public CompletionStage<ReadResult> read(
      ReplicaKey key,
      QuorumRule needed,
      QuorumRule settled,
      SessionFloor floor,
      long deadlineNanos) {
    return own.read(key, needed, settled, floor, deadlineNanos);
  }

  @Override
  public CompletionStage<Map<String, RowPage>> pages(
      PageRequest request, Collection<QuorumRule> needs, long deadlineNanos) {
    return own.pages(request, needs, deadlineNanos);
  }
}
