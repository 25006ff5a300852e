package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Timers;
import io.capstan.server.core.history.History;
import io.capstan.v1.KeyRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * The watch requests waiting for a change in one shard replica. Changes are not buffered: a woken
 * watcher reads the history or the feed, so a slow watcher costs no memory. In a feed, positions
 * take the place of revisions.
 *
 * <p>Each entry costs one lookup per changed key and one per watched range, regardless of the
 * number of waiters. Thread-safe.
 */
public final class ChangeWaiters {
  private final AtomicInteger count = new AtomicInteger();

  // Guarded by this.
  private final Map<Integer, OfKeyspace> keyspaces = new HashMap<>();
  private final RecentKeys recentKeys = new RecentKeys();

  private static final class OfKeyspace {
    private final Map<ByteString, Set<Waiter>> byKey = new HashMap<>();
    // Waiters wake in a reproducible order, on which simulations depend.
    private final Map<KeyRange, Set<Waiter>> byRange = new LinkedHashMap<>();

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
  public CompletionStage<Long> await(
      int keyspace, KeyRange keys, long next, long nanos, Timers timers) {
    Waiter waiter = new Waiter();
    OfKeyspace state;
    synchronized (this) {
      state = keyspaces.computeIfAbsent(keyspace, unused -> new OfKeyspace());
      if (state.revision >= next) {
        return CompletableFuture.completedFuture(next);
      }
      Set<Waiter> waiting =
          KeyRanges.isOne(keys)
              ? state.byKey.computeIfAbsent(keys.getStart(), unused -> new LinkedHashSet<>())
              : state.byRange.computeIfAbsent(keys, unused -> new LinkedHashSet<>());
      waiting.add(waiter);
      count.incrementAndGet();
    }
    return timers
        .completeAfter(Duration.ofNanos(nanos), waiter.ended, false)
        .thenApply(woken -> Math.max(next, leave(state, keys, waiter)));
  }

  private synchronized long leave(OfKeyspace state, KeyRange keys, Waiter waiter) {
    count.decrementAndGet();
    if (waiter.wokenBy != 0) {
      return waiter.wokenBy;
    }
    if (KeyRanges.isOne(keys)) {
      remove(state.byKey, keys.getStart(), waiter);
    } else {
      remove(state.byRange, keys, waiter);
    }
    return state.revision + 1;
  }

  private static <K> void remove(Map<K, Set<Waiter>> waiting, K key, Waiter waiter) {
    Set<Waiter> keyWaiters = waiting.get(key);
    if (keyWaiters != null && keyWaiters.remove(waiter) && keyWaiters.isEmpty()) {
      waiting.remove(key);
    }
  }

  /** Remembers the keys of a history's next changes for {@link #firstChange}. */
  public synchronized void rememberKeys(int keyspace) {
    recentKeys.polled(keyspace);
  }

  /** Returns the first revision, at or after {@code from}, that may have changed the keys. */
  public synchronized long firstChange(int keyspace, KeyRange keys, long from) {
    return recentKeys.firstChange(keyspace, keys, from);
  }

  public int count() {
    return count.get();
  }

  /** Wakes the waiters affected by an entry's changes. Called after the changes are stored. */
  void changed(int keyspace, History.Added added) {
    List<Waiter> woken = new ArrayList<>();
    synchronized (this) {
      OfKeyspace state = keyspaces.computeIfAbsent(keyspace, unused -> new OfKeyspace());
      state.revision = added.lastRevision();
      recentKeys.add(keyspace, added);
      // After a skip, waiters reread from their revision and find it compacted.
      if (added.skipped() || added.unlisted()) {
        Stream.concat(state.byKey.values().stream(), state.byRange.values().stream())
            .forEach(woken::addAll);
        state.byKey.clear();
        state.byRange.clear();
      }
      for (ByteString key : state.byKey.isEmpty() ? List.<ByteString>of() : added.keys()) {
        Set<Waiter> waiting = state.byKey.remove(key);
        woken.addAll(waiting == null ? Set.of() : waiting);
      }
      if (!state.byRange.isEmpty()) {
        takeRangeWaiters(state, added.keys(), woken);
      }
      woken.forEach(waiter -> waiter.wokenBy = added.skipped() ? 1 : added.firstRevision());
    }
    woken.forEach(waiter -> waiter.ended.complete(true));
  }

  private static void takeRangeWaiters(
      OfKeyspace state, List<ByteString> keys, List<Waiter> woken) {
    if (!keys.isEmpty() && state.byRange.size() == 1 && state.byRange.containsKey(KeyRanges.ALL)) {
      woken.addAll(Objects.requireNonNull(state.byRange.remove(KeyRanges.ALL))); // saves the sort
      return;
    }
    TreeSet<ByteString> changed = new TreeSet<>(KeyRanges.ORDER);
    changed.addAll(keys);
    state
        .byRange
        .entrySet()
        .removeIf(waiting -> {
          ByteString first = changed.ceiling(waiting.getKey().getStart());
          return first != null
              && KeyRanges.contains(waiting.getKey(), first)
              && woken.addAll(waiting.getValue());
        });
  }
}
