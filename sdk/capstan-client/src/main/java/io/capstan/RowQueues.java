package io.capstan;

import io.capstan.client.contention.ConflictBackoff;
import io.capstan.client.contention.WritePacing;
import io.capstan.runtime.Randoms;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** The queues of the rows that one client is modifying. An idle row has none. Thread-safe. */
final class RowQueues {
  private final Map<RowId, RowQueue> queues = new ConcurrentHashMap<>();
  private final ConflictBackoff backoff = new ConflictBackoff(Randoms.system());
  private final WritePacing pacing = new WritePacing(Randoms.system());
  private final Supplier<io.capstan.client.Session> sessions;

  RowQueues(Supplier<io.capstan.client.Session> sessions) {
    this.sessions = sessions;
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
    return sessions.get();
  }
}
