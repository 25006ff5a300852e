package io.capstan.server.coordinator.admission;

import io.capstan.v1.Operation;
import io.capstan.v1.SlowRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/**
 * A bounded sample of a node's slow requests. When everything is slow, the requests that cause it
 * are usually few, and their victims many. Each kind of request therefore has its own rate limit,
 * and the most frequent kind makes room for the others. Thread-safe.
 */
final class SlowSample {
  static final int CAPACITY = 256;
  static final int PER_KIND_AND_SECOND = 10;

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  // Guarded by this.
  private final List<Entry> entries = new ArrayList<>();
  private final Map<Kind, Usage> kinds = new HashMap<>();

  /** A kind of request. Its keyspace must exist, or be empty. */
  record Kind(String keyspace, Operation.KindCase operation) {}

  private record Entry(Kind kind, Usage usage, SlowRequest request, int incarnation) {}

  private static final class Usage {
    int listed;
    long second;
    int admitted;
    long longestNanos;
  }

  /**
   * Decides whether to describe a request and {@link #add} it. One that took twice as long as any
   * of its kind in this second is exempt from the rate limit.
   *
   * @return its number among those of its kind in this second, from 1, or 0 if it is left out
   */
  synchronized int admit(Kind kind, long tookNanos, long nowNanos) {
    Usage usage = kinds.computeIfAbsent(kind, unused -> new Usage());
    long second = Math.floorDiv(nowNanos, SECOND);
    if (second > usage.second || usage.admitted == 0) {
      usage.second = second;
      usage.admitted = 0;
      usage.longestNanos = 0;
    }
    if (usage.admitted >= PER_KIND_AND_SECOND && tookNanos / 2 < usage.longestNanos) {
      return 0;
    }
    usage.longestNanos = Math.max(usage.longestNanos, tookNanos);
    return ++usage.admitted;
  }

  /** Adds a request, given the incarnation of its key's keyspace. */
  synchronized void add(Kind kind, SlowRequest request, int incarnation) {
    Usage usage = kinds.computeIfAbsent(kind, unused -> new Usage());
    usage.listed++;
    entries.add(new Entry(kind, usage, request, incarnation));
    if (entries.size() > CAPACITY) {
      removeOldestOfMostFrequent();
    }
  }

  private void removeOldestOfMostFrequent() {
    int oldest = 0;
    for (int i = 1; i < entries.size(); i++) {
      if (entries.get(i).usage().listed > entries.get(oldest).usage().listed) {
        oldest = i;
      }
    }
    Entry removed = entries.remove(oldest);
    if (--removed.usage().listed == 0) {
      kinds.remove(removed.kind());
    }
  }

  /**
   * Returns the requests, oldest first. The keys of a dropped keyspace are left out, because the
   * readers of a new keyspace with its name must not see them.
   *
   * @param exists tests a keyspace's incarnation
   */
  synchronized List<SlowRequest> list(IntPredicate exists) {
    return entries.stream()
        .map(entry ->
            exists.test(entry.incarnation())
                ? entry.request()
                : entry.request().toBuilder().clearKey().build())
        .toList();
  }
}
