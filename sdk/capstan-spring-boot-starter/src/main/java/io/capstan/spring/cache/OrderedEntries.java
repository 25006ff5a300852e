package io.capstan.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one cache, with the writes that have not finished. Every call waits for the
 * earlier asynchronous writes of its key, so writes keep their order and callers read their own.
 *
 * <p>A failed write leaves an entry that may be stale. Such an entry is a miss here, and is evicted
 * when the cluster is back or the key is used again. Thread-safe.
 */
final class OrderedEntries {
  private static final Log LOG = LogFactory.getLog(OrderedEntries.class);
  private static final int QUEUED_MAX = 10_000;
  private static final int STALE_MAX = 1_000;
  private static final int QUEUED_BYTES_MAX = 32 << 20;

  private final String name;
  private final Outage outage;
  private final Entries blocking;
  private final Entries async;

  /** The entries that may be stale, by shared row. */
  private final Map<String, Address> stale = new ConcurrentHashMap<>();

  private volatile boolean allStale;
  private final AtomicBoolean warned = new AtomicBoolean();

  private final AtomicLong queuedBytes = new AtomicLong();

  // Guarded by this. The futures never fail.
  private final Map<String, CompletableFuture<?>> lastWrites = new HashMap<>();
  private CompletableFuture<?> lastClear = completedFuture(true);
  private int queued;

  OrderedEntries(String name, String prefix, Duration ttl, Outage outage, Guards guards) {
    this.name = name;
    this.outage = outage;
    this.blocking = new Entries(outage, guards, prefix, ttl, true);
    this.async = new Entries(outage, guards, prefix, ttl, false);
    outage.afterEachRecovery(this::evictStale);
  }

  CompletableFuture<Optional<byte[]>> read(Address at, boolean block) {
    evictIfStale(at);
    return after(earlierWrites(at), block)
        .thenCompose(entries ->
            allStale || stale.containsKey(at.sharedRow())
                ? completedFuture(Optional.empty())
                : entries.read(at));
  }

  Optional<byte[]> writeIfAbsent(Address at, byte[] value, Predicate<byte[]> usable) {
    earlierWrites(at).join();
    Address marked = stale.get(at.sharedRow());
    if (allStale || marked != null) {
      Stages.join(remove(allStale ? null : marked, true));
    }
    return blocking.writeIfAbsent(at, value, usable);
  }

  /** Stores a value that a loader returned after a miss, so a failure leaves nothing stale. */
  CompletableFuture<Boolean> writeLoaded(Address at, byte[] value, boolean block) {
    return Stages.of(() -> change(at, block, entries -> entries.write(at, value)));
  }

  /** Writes a value. Unless the caller blocks and so learns of a failure, it is handled here. */
  CompletableFuture<Boolean> write(Address at, byte[] value, boolean block) {
    if (block) {
      return change(at, true, entries -> track(at, false, entries.write(at, value)));
    } else if (queuedBytes.get() > QUEUED_BYTES_MAX) {
      return remove(at, false);
    }
    var result = change(at, false, entries -> track(at, true, entries.write(at, value)));
    queuedBytes.addAndGet(value.length);
    return result.whenComplete((written, failure) -> queuedBytes.addAndGet(-value.length));
  }

  /** Removes the entry of a key, or all entries if {@code at} is null. */
  CompletableFuture<Boolean> remove(@Nullable Address at, boolean block) {
    return change(
        at, block, entries -> track(at, true, at == null ? entries.clear() : entries.remove(at)));
  }

  /** Blocks until the queued writes have finished, and tries once more to evict stale entries. */
  void close() {
    earlierWrites(null).join();
    evictStale();
    earlierWrites(null).join();
    if (allStale || !stale.isEmpty()) {
      LOG.error("Cache '" + name + "' stops with failed evictions; clear it to drop stale entries");
    }
  }

  private CompletableFuture<Boolean> change(
      @Nullable Address at, boolean block, Function<Entries, CompletableFuture<Boolean>> request) {
    return block ? after(earlierWrites(at), true).thenCompose(request) : enqueue(at, request);
  }

  private CompletableFuture<Entries> after(CompletableFuture<?> earlier, boolean block) {
    if (block) {
      earlier.join();
      return completedFuture(blocking);
    }
    return earlier.thenApply(done -> async);
  }

  private synchronized CompletableFuture<?> earlierWrites(@Nullable Address at) {
    if (at != null) {
      return lastWrites.getOrDefault(at.sharedRow(), lastClear);
    }
    List<CompletableFuture<?>> all = new ArrayList<>(lastWrites.values());
    all.add(lastClear);
    return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Boolean> enqueue(
      @Nullable Address at, Function<Entries, CompletableFuture<Boolean>> request) {
    var unlocked = new CompletableFuture<Entries>();
    CompletableFuture<Boolean> result;
    synchronized (this) {
      if (queued >= QUEUED_MAX) {
        markStale(at);
        throw new IllegalStateException(
            "cache '" + name + "' has too many writes in flight, and did not send this one");
      }
      CompletableFuture<?> earlier = earlierWrites(at);
      boolean waits = !earlier.isDone();
      result =
          earlier
              .thenCompose(done -> unlocked)
              .thenCompose(entries ->
                  waits && abandon(at) ? completedFuture(false) : request.apply(entries));
      CompletableFuture<?> finished = result.handle((value, failure) -> true);
      queued++;
      if (at == null) {
        lastWrites.clear();
        lastClear = finished;
      } else {
        lastWrites.put(at.sharedRow(), finished);
      }
      Stages.onCompletion(finished, never -> dequeue(at, finished));
    }
    unlocked.complete(async);
    return result;
  }

  /** Replaces a write by a later eviction in an outage, in which a key's queue would only grow. */
  private boolean abandon(@Nullable Address at) {
    if (!outage.isKnown()) {
      return false;
    }
    markStale(at);
    return outage.isKnown(); // A recovery may have missed the mark.
  }

  private synchronized void dequeue(@Nullable Address at, CompletableFuture<?> write) {
    queued--;
    if (at != null) {
      lastWrites.remove(at.sharedRow(), write);
    }
  }

  private CompletableFuture<Boolean> track(
      @Nullable Address at, boolean staleIfFailed, CompletableFuture<Boolean> write) {
    return write.whenComplete((value, failure) -> {
      if (failure == null && at == null) {
        allStale = false;
      } else if (failure == null && at != null) {
        stale.computeIfPresent(
            at.sharedRow(), (row, marked) -> at.hasKeyOf(marked) ? null : marked);
      } else if (staleIfFailed) {
        markStale(at);
        warn(Stages.cause(failure));
        if (Outage.isOutage(Stages.cause(failure)) && !outage.isKnown()) {
          retry(at); // The recovery came too early to see this entry.
        }
      }
    });
  }

  /** Marks an entry, or all entries if too many are marked or another key has the group's mark. */
  private void markStale(@Nullable Address at) {
    if (at == null
        || stale.size() >= STALE_MAX
        || !at.hasKeyOf(stale.merge(at.sharedRow(), at, (first, second) -> first))) {
      allStale = true;
      stale.clear();
    }
  }

  private void warn(@Nullable Throwable failure) {
    if (!warned.getAndSet(true)) {
      LOG.error(
          "Cache '"
              + name
              + "' failed to change an entry, so other instances may read a stale value until"
              + " this one has evicted it (logged once per outage): "
              + failure);
    }
  }

  private void evictIfStale(Address at) {
    Address marked = stale.get(at.sharedRow());
    if (allStale || marked != null) {
      Address evicted = allStale ? null : marked;
      if (earlierWrites(evicted).isDone()) {
        retry(evicted);
      }
    }
  }

  private void evictStale() {
    warned.set(false);
    if (allStale) {
      retry(null);
    }
    List.copyOf(stale.values()).forEach(this::retry);
  }

  private void retry(@Nullable Address at) {
    Stages.onCompletion(Stages.of(() -> remove(at, false)), stillMarkedAsStale -> {});
  }
}
