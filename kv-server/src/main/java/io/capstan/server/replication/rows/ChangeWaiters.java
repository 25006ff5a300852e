package io.capstan.server.replication.rows;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.History;
import io.capstan.v1.KeyRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The watch requests waiting for a change in one shard replica. Changes are not buffered: a woken
 * watcher reads the history, so a slow watcher costs no memory.
 *
 * <p>Each entry costs one lookup per changed key and one per watched range, regardless of the
 * number of waiters. Thread-safe.
 */
public final class ChangeWaiters {
  // Guarded by this.
  private final Map<Integer, OfKeyspace> keyspaces = new HashMap<>();

  private static final class OfKeyspace {
    private final Map<ByteString, Set<Waiter>> byKey = new HashMap<>();
    private final Map<KeyRange, Set<Waiter>> byRange = new HashMap<>();

    /** The last revision reported, or 0 if none. */
    private long revision;
  }

  private static final class Waiter {
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    /** The first revision of the entry that woke it, or 0. Guarded by {@code ChangeWaiters}. */
    private long wokenBy;
  }

  public ChangeWaiters() {}

  /**
   * Waits asynchronously until the keys may have changed or the timeout elapses. Dependent stages
   * must not block.
   *
   * @param next the first revision that the caller has not seen
   * @return the revision to read from; no earlier revision at or after {@code next} changed the
   *     keys
   */
  public CompletionStage<Long> await(int keyspace, KeyRange keys, long next, long nanos) {
    Waiter waiter = new Waiter();
    OfKeyspace of;
    synchronized (this) {
      of = keyspaces.computeIfAbsent(keyspace, unused -> new OfKeyspace());
      if (of.revision >= next) {
        return CompletableFuture.completedFuture(next);
      }
      Set<Waiter> waiting =
          KeyRanges.isOne(keys)
              ? of.byKey.computeIfAbsent(keys.getStart(), unused -> new HashSet<>())
              : of.byRange.computeIfAbsent(keys, unused -> new HashSet<>());
      waiting.add(waiter);
    }
    return waiter
        .ended
        .completeOnTimeout(false, nanos, TimeUnit.NANOSECONDS)
        .thenApply(woken -> Math.max(next, leave(of, keys, waiter)));
  }

  private synchronized long leave(OfKeyspace of, KeyRange keys, Waiter waiter) {
    if (waiter.wokenBy != 0) {
      return waiter.wokenBy;
    }
    if (KeyRanges.isOne(keys)) {
      remove(of.byKey, keys.getStart(), waiter);
    } else {
      remove(of.byRange, keys, waiter);
    }
    return of.revision + 1;
  }

  private static <K> void remove(Map<K, Set<Waiter>> waiting, K key, Waiter waiter) {
    Set<Waiter> those = waiting.get(key);
    if (those != null && those.remove(waiter) && those.isEmpty()) {
      waiting.remove(key);
    }
  }

  public synchronized int count() {
    return keyspaces.values().stream()
        .flatMap(of -> Stream.concat(of.byKey.values().stream(), of.byRange.values().stream()))
        .mapToInt(Set::size)
        .sum();
  }

  /** Wakes the waiters affected by an entry's changes. Called after the changes are stored. */
  void changed(int keyspace, History.Added added) {
    List<Waiter> woken = new ArrayList<>();
    synchronized (this) {
      OfKeyspace of = keyspaces.computeIfAbsent(keyspace, unused -> new OfKeyspace());
      of.revision = added.lastRevision();
      if (added.skipped()) { // waiters reread from their revision and find it compacted
        Stream.concat(of.byKey.values().stream(), of.byRange.values().stream())
            .forEach(woken::addAll);
        of.byKey.clear();
        of.byRange.clear();
      }
      for (ByteString key : added.keys()) {
        Set<Waiter> waiting = of.byKey.remove(key);
        woken.addAll(waiting == null ? Set.of() : waiting);
      }
      if (!of.byRange.isEmpty()) {
        takeOfRanges(of, added.keys(), woken);
      }
      woken.forEach(waiter -> waiter.wokenBy = added.skipped() ? 1 : added.firstRevision());
    }
    woken.forEach(waiter -> waiter.ended.complete(true));
  }

  private static void takeOfRanges(OfKeyspace of, List<ByteString> keys, List<Waiter> woken) {
    TreeSet<ByteString> changed = new TreeSet<>(KeyRanges.ORDER);
    changed.addAll(keys);
    of.byRange
        .entrySet()
        .removeIf(
            waiting -> {
              ByteString first = changed.ceiling(waiting.getKey().getStart());
              return first != null
                  && KeyRanges.contains(waiting.getKey(), first)
                  && woken.addAll(waiting.getValue());
            });
  }
}
