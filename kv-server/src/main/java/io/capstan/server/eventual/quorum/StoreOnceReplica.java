package io.capstan.server.eventual.quorum;

import io.capstan.server.core.Row;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * A decorator for a write that needs several quorums. It sends the row once and reuses the response
 * for each quorum that includes the replica. Confined to the thread that starts the write.
 */
final class StoreOnceReplica extends ForwardingReplica {
  private final String node;
  private final Map<String, Sent> sent;

  record Sent(ReplicaKey key, Row row, CompletionStage<Stored> answer) {}

  /** Wraps a replica. All decorators of the write share {@code sent}. */
  StoreOnceReplica(Replica replica, String node, Map<String, Sent> sent) {
    super(replica);
    this.node = node;
    this.sent = sent;
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    Sent last = sent.get(node);
    if (last == null || !last.key().equals(key) || !last.row().equals(row)) {
      last = new Sent(key, row, super.store(key, row));
      sent.put(node, last);
    }
    return last.answer();
  }
}
