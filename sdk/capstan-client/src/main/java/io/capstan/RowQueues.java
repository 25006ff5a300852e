package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.client.contention.ConflictBackoff;
import io.capstan.client.contention.WritePacing;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** The queues of the rows that one client is modifying. An idle row has none. Thread-safe. */
final class RowQueues {
  private final Map<RowId, RowQueue> queues = new ConcurrentHashMap<>();
  private final ConflictBackoff backoff = new ConflictBackoff(Randoms.system());
  private final WritePacing pacing = new WritePacing(Randoms.system());
  private final CapstanClient client;

  RowQueues(CapstanClient client) {
    this.client = client;
  }

  void add(ReadModifyWrite call) {
    RowQueue queue;
    do {
      queue = queues.computeIfAbsent(call.row(), row -> new RowQueue(this, row));
    } while (!queue.offer(call));
  }

  void remove(RowId row) {
    queues.remove(row);
  }

  boolean isEmpty() {
    return queues.isEmpty();
  }

  ConflictBackoff backoff() {
    return backoff;
  }

  WritePacing pacing() {
    return pacing;
  }

  io.capstan.client.Session newSession() {
    return client.newSession();
  }

  /** Looks up the outcome of a write, and fences the write if it has not been applied. */
  CompletionStage<io.capstan.client.WriteOutcome> outcome(String requestId, Duration limit) {
    return client.outcome(requestId, limit);
  }
}
