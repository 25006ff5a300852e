package io.capstan.server.eventual.quorum;

import io.capstan.server.core.Row;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A decorator for a write that needs several quorums. It sends the row once and reuses the response
 * for each quorum that includes the replica. Confined to the thread that starts the write.
 */
final class StoreOnceReplica extends ForwardingReplica {
  private @Nullable Sent sent;

  private record Sent(ReplicaKey key, Row row, CompletionStage<Stored> answer) {}

  StoreOnceReplica(Replica replica) {
    super(replica);
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    Sent last = sent;
    if (last == null || !last.key().equals(key) || !last.row().equals(row)) {
      last = new Sent(key, row, super.store(key, row));
      sent = last;
    }
    return last.answer();
  }
}
