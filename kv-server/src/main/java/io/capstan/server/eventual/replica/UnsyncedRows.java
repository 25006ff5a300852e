package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The rows that are readable but not yet synced. A read of such a row waits for the sync, because a
 * majority that has returned a row must still have it after a power loss (quorums.md Q7, Q8). A
 * batch whose sync fails stays registered, so reads of its rows fail until the store is reopened.
 *
 * <p>Thread-safe, provided that the batches of one key begin one at a time.
 */
@SuppressWarnings({"UndefinedEquals", "CollectionUndefinedEquality"}) // identity is intended
final class UnsyncedRows {
  private static final long WAITING_BYTES_MAX = 32L << 20;

  private final AtomicLong waitingBytes = new AtomicLong();
  // The sync of each key's latest batch, which also covers its earlier batches.
  private final Map<DiskKey, CompletableFuture<Void>> latest = new ConcurrentHashMap<>();
  // Guarded by this.
  private final Set<CompletableFuture<Void>> syncs = new LinkedHashSet<>();
  // Lets reads skip the lookup. The map's own size is only an estimate during updates.
  private volatile boolean hasBatches;

  /**
   * The registration of one batch.
   *
   * @param earlier the syncs that some of the keys were already waiting for
   * @param synced resumes or fails the waiting reads when the writer completes it
   */
  record Batch(
      List<DiskKey> keys,
      Map<DiskKey, CompletableFuture<Void>> earlier,
      CompletableFuture<Void> synced) {}

  /** Registers the rows of a batch. Must be called before they become readable. */
  Batch begin(List<Task> tasks) {
    Batch batch =
        new Batch(new ArrayList<>(tasks.size()), new HashMap<>(), new CompletableFuture<>());
    for (Task task : tasks) {
      if (task.syncWithin().isZero()) {
        DiskKey key = task.id();
        batch.keys().add(key);
        CompletableFuture<Void> earlier = latest.put(key, batch.synced());
        if (earlier != null && !earlier.equals(batch.synced())) {
          batch.earlier().put(key, earlier);
        }
      }
    }
    if (!batch.keys().isEmpty()) {
      synchronized (this) {
        syncs.add(batch.synced());
        hasBatches = true;
      }
    }
    return batch;
  }

  /** Unregisters a synced batch, except for the keys that a later batch has written again. */
  void end(Batch batch) {
    batch.keys().forEach(key -> latest.remove(key, batch.synced()));
    synchronized (this) {
      syncs.remove(batch.synced());
      hasBatches = !syncs.isEmpty();
    }
  }

  /** Unregisters a batch that the store refused. Its keys again depend on their earlier batches. */
  void abandon(Batch batch) {
    latest.putAll(batch.earlier());
    end(batch);
  }

  /** Unregisters all batches, once the reopened store is synced. */
  synchronized void clear() {
    latest.clear();
    syncs.clear();
    hasBatches = false;
  }

  /**
   * Returns the response once all rows in it are synced. Fails with OVERLOADED if too many bytes
   * are already waiting, which bounds memory when the disk stalls.
   *
   * @param bytes the approximate in-memory size of the response
   */
  <T> CompletionStage<T> once(T response, long bytes, Stream<byte[]> responseKeys) {
    List<CompletableFuture<Void>> awaited =
        !hasBatches
            ? List.of()
            : responseKeys
                .map(key -> latest.get(new DiskKey(key)))
                .filter(Objects::nonNull)
                .toList();
    if (awaited.isEmpty()) {
      return CompletableFuture.completedFuture(response);
    }
    long held = bytes + Footprints.REQUEST_BYTES;
    if (waitingBytes.addAndGet(held) > WAITING_BYTES_MAX) {
      waitingBytes.addAndGet(-held);
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.OVERLOADED, "too many responses are waiting for this node's disk to sync"));
    }
    return all(awaited)
        .whenComplete((done, failure) -> waitingBytes.addAndGet(-held))
        .thenApply(done -> response);
  }

  /** Returns true if a row of the key that was read before this call may be unsynced. */
  boolean contains(byte[] key) {
    return hasBatches && latest.containsKey(new DiskKey(key));
  }

  /** Returns the response once all current batches are synced. */
  synchronized <T> CompletionStage<T> onceAll(T response) {
    return all(syncs).thenApply(done -> response);
  }

  private static CompletableFuture<Void> all(Collection<CompletableFuture<Void>> futures) {
    return CompletableFuture.allOf(futures.toArray(new CompletableFuture<?>[0]));
  }
}
