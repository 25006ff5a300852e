package io.capstan.internal.sdk.combine;

import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.Reservation;
import io.capstan.client.Session;
import io.capstan.client.WriteOutcome;
import io.capstan.client.contention.ConflictBackoff;
import io.capstan.client.contention.HotKeys;
import io.capstan.client.contention.WritePacing;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** The queues of the rows that one client is modifying. An idle row has none. Thread-safe. */
public final class RowQueues {
  private final Map<RowId, RowQueue> queues = new ConcurrentHashMap<>();
  private final ConflictBackoff backoff = new ConflictBackoff(Randoms.system());
  private final WritePacing pacing = new WritePacing(Randoms.system());
  private final HotKeys hot = new HotKeys();
  private final CapstanClient client;

  public RowQueues(CapstanClient client) {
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

  public boolean isEmpty() {
    return queues.isEmpty();
  }

  public ConflictBackoff backoff() {
    return backoff;
  }

  HotKeys hot() {
    return hot;
  }

  /** Returns true if the row is contended, and the cluster can queue its writers. */
  boolean takesTurns(RowId row) {
    return hot.contains(row) && client.transactions().canReserve(row.keyspace());
  }

  /** Waits for a turn in a session of its own, because no caller sees the row that it reads. */
  CompletionStage<Optional<Reservation>> reserve(
      RowId row, Reservation.Terms terms, Duration limit) {
    return client
        .transactions()
        .in(newSession())
        .with(RequestOptions.DEFAULT.withDeadline(limit))
        .reserve(row.keyspace(), row.key().toByteArray(), terms);
  }

  WritePacing pacing() {
    return pacing;
  }

  Session newSession() {
    return client.newSession();
  }

  /** Looks up the outcome of a write, and fences the write if it has not been applied. */
  CompletionStage<WriteOutcome> outcome(String requestId, Duration limit) {
    return client.outcome(requestId, limit);
  }
}
