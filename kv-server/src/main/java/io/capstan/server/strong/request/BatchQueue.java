package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.scheduling.QueueLimit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A shard's unfinished writes and barriers: a FIFO queue, bounded by count and bytes, and the
 * batches in flight. One lock covers both, so a request is either removed from the queue or
 * submitted, never both. A pack counts as its puts, but is never divided. Thread-safe; never
 * blocks.
 */
final class BatchQueue {
  private static final int QUICK_BYTES_MAX = 64 << 10;

  private final ShardSettings settings;

  // Guarded by this.
  private final ArrayDeque<Pending> queue = new ArrayDeque<>();
  private final Map<Long, Batch> inFlight = new LinkedHashMap<>();
  private final QueueLimit limit;
  private long inFlightBytes;
  private long batchCount;
  private long lastTakenNanos;
  private long commitNanos;
  private boolean closed;

  /** The requests of one log entry. */
  record Batch(long number, List<Pending> requests, int weight, int bytes, long takenNanos) {}

  BatchQueue(ShardSettings settings) {
    this.settings = settings;
    this.limit = new QueueLimit(settings.queueMax(), settings.queueBytesMax());
  }

  /** Enqueues a request and returns null, or returns the refusal. */
  synchronized @Nullable CapstanException offer(Pending pending) {
    if (closed) {
      return CapstanException.of(Failure.UNAVAILABLE, "the shard is closing");
    }
    if (!limit.tryAdd(pending.keyspace(), pending.weight(), pending.bytes())) {
      return full();
    }
    queue.addLast(pending);
    return null;
  }

  synchronized boolean isIdle() {
    return queue.isEmpty() && inFlight.isEmpty();
  }

  /** Returns true if a batch in flight has no barrier, and no other request is unfinished. */
  synchronized boolean hasOnlyWritesOf(Batch batch) {
    for (Pending pending : batch.requests()) {
      if (pending instanceof Pending.Barrier) {
        return false;
      }
    }
    return queue.isEmpty() && inFlight.size() == 1;
  }

  synchronized int size() {
    return limit.operations();
  }

  /** Returns the time until the next batch is due, or {@link PipelinePolicy#NEVER}. */
  synchronized long delayNanos(long nowNanos, long roundTripNanos) {
    if (queue.isEmpty()) {
      return PipelinePolicy.NEVER;
    }
    PipelinePolicy policy = new PipelinePolicy(roundTripNanos, commitNanos);
    return policy.overlaps(inFlight.size(), inFlightBytes, limit.operations())
        ? 0
        : policy.delayNanos(
            inFlight.size(), inFlightBytes, nowNanos - lastTakenNanos, fillsAnEntry());
  }

  /** Returns true if the next batch would gain little or nothing from waiting. */
  synchronized boolean hasLargeBatch() {
    return limit.operations() >= PipelinePolicy.LARGE_BATCH || fillsAnEntry();
  }

  /** Returns true if encoding the next batch would not delay an event loop's other work. */
  synchronized boolean isQuickToEncode() {
    return queue.size() <= PipelinePolicy.LARGE_BATCH && limit.bytes() <= QUICK_BYTES_MAX;
  }

  private boolean fillsAnEntry() {
    return limit.operations() >= settings.entryCommandsMax()
        || limit.bytes() >= settings.entryBytesTarget();
  }

  /** Returns the next batch, which is in flight until {@link #finish}, or null if none is due. */
  synchronized @Nullable Batch take(long nowNanos, long roundTripNanos) {
    if (delayNanos(nowNanos, roundTripNanos) > 0) {
      return null;
    }
    int before = limit.operations();
    long bytesBefore = limit.bytes();
    List<Pending> requests = poll();
    int bytes = Math.toIntExact(bytesBefore - limit.bytes());
    Batch batch = new Batch(batchCount++, requests, before - limit.operations(), bytes, nowNanos);
    inFlight.put(batch.number(), batch);
    inFlightBytes += batch.bytes();
    lastTakenNanos = nowNanos;
    return batch;
  }

  synchronized void finish(Batch batch, long nowNanos) {
    inFlight.remove(batch.number());
    inFlightBytes -= batch.bytes();
    commitNanos = nowNanos - batch.takenNanos();
  }

  private List<Pending> poll() {
    List<Pending> batch = new ArrayList<>();
    int commands = 0;
    long bytes = 0;
    for (Pending next = queue.peekFirst(); next != null; next = queue.peekFirst()) {
      commands += next instanceof Pending.Write ? next.weight() : 0;
      bytes += next.bytes();
      boolean fits =
          commands <= settings.entryCommandsMax() && bytes <= settings.entryBytesTarget();
      if (!fits && !batch.isEmpty()) {
        break;
      }
      batch.add(next);
      subtract(queue.removeFirst());
    }
    return batch;
  }

  private void subtract(Pending removed) {
    limit.remove(removed.keyspace(), removed.weight(), removed.bytes());
  }

  /** Returns a copy of the requests in flight. */
  synchronized List<Pending> submitted() {
    List<Pending> requests = new ArrayList<>();
    inFlight.values().forEach(batch -> requests.addAll(batch.requests()));
    return requests;
  }

  /** Returns a copy of the requests that are queued or in flight. */
  private List<Pending> unfinished() {
    List<Pending> requests = submitted();
    requests.addAll(queue);
    return requests;
  }

  /**
   * The requests at one instant, divided by whether their deadlines have passed.
   *
   * @param queued the expired requests that were removed from the queue
   * @param submitted the expired requests in flight
   * @param unfinished all requests that are still queued or in flight
   */
  record Expired(List<Pending> queued, List<Pending> submitted, List<Pending> unfinished) {}

  synchronized Expired removeExpired(long nowNanos) {
    Predicate<Pending> isLate = pending -> pending.deadlineNanos() - nowNanos <= 0;
    List<Pending> removed = queue.stream().filter(isLate).toList();
    queue.removeIf(isLate);
    removed.forEach(this::subtract);
    return new Expired(removed, submitted().stream().filter(isLate).toList(), unfinished());
  }

  /** Closes the queue, and expires all requests regardless of their deadlines. */
  synchronized Expired close() {
    closed = true;
    List<Pending> removed = List.copyOf(queue);
    queue.clear();
    limit.clear();
    return new Expired(removed, submitted(), unfinished());
  }

  private CapstanException full() {
    return CapstanException.of(
            Failure.OVERLOADED,
            String.format(
                "the shard's write queue is full with %d requests of %d bytes; limit-shard-queue-operations = %d, limit-shard-queue-bytes = %d",
                limit.operations(), limit.bytes(), settings.queueMax(), settings.queueBytesMax()))
        .withRetryAfterMillis(settings.retryAfterMillis());
  }
}
