package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The rows that are readable but not yet synced. A read of such a row waits for the sync, because a
 * majority that has returned a row must still have it after a power loss (quorums.md Q7, Q8).
 *
 * <p>Thread safety: only {@link ReplicaWriter}'s thread begins and ends batches; any thread may
 * query.
 */
final class UnsyncedRows {
  private static final long WAITING_BYTES_MAX = 32L << 20;
  private static final Batch NONE = new Batch(Set.of(), CompletableFuture.completedFuture(null));

  private final Executor replies;
  private final AtomicLong waitingBytes = new AtomicLong();
  private volatile Batch batch = NONE;

  private record Batch(Set<ByteBuffer> keys, CompletableFuture<Void> synced) {}

  /** Creates a tracker whose waiting reads resume on {@code replies}. */
  UnsyncedRows(Executor replies) {
    this.replies = replies;
  }

  /** Registers the rows of a batch. Must be called before they become readable. */
  void begin(List<Task> tasks) {
    Set<ByteBuffer> keys = new HashSet<>();
    for (Task task : tasks) {
      if (task.syncWithin().isZero()) {
        keys.add(ByteBuffer.wrap(task.key()));
      }
    }
    batch = keys.isEmpty() ? NONE : new Batch(keys, new CompletableFuture<>());
  }

  /** Releases the reads waiting for the current batch. */
  void synced() {
    Batch ended = batch;
    batch = NONE;
    if (!ended.keys().isEmpty()) {
      replies.execute(() -> ended.synced().complete(null));
    }
  }

  /** Fails reads of the current batch, whose durability is unknown until the store is reopened. */
  void failed(Throwable cause) {
    Batch failed = batch;
    replies.execute(() -> failed.synced().completeExceptionally(cause));
  }

  /**
   * Returns the response once all rows in it are synced. Fails with OVERLOADED if too many bytes
   * are already waiting, which bounds memory when the disk stalls.
   *
   * @param bytes the approximate in-memory size of the response
   */
  <T> CompletionStage<T> once(T response, long bytes, Stream<byte[]> responseKeys) {
    Batch now = batch;
    if (now.keys().isEmpty()
        || responseKeys.noneMatch(key -> now.keys().contains(ByteBuffer.wrap(key)))) {
      return CompletableFuture.completedFuture(response);
    }
    long held = bytes + Footprints.REQUEST_BYTES;
    if (waitingBytes.addAndGet(held) > WAITING_BYTES_MAX) {
      waitingBytes.addAndGet(-held);
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.OVERLOADED, "too many responses are waiting for this node's disk to sync"));
    }
    return now.synced()
        .whenComplete((done, failure) -> waitingBytes.addAndGet(-held))
        .thenApply(done -> response);
  }

  /** Returns true if a row of the key that was read before this call may be unsynced. */
  boolean contains(byte[] key) {
    Set<ByteBuffer> keys = batch.keys();
    return !keys.isEmpty() && keys.contains(ByteBuffer.wrap(key));
  }

  /** Returns the response once the current batch, if any, is synced. */
  <T> CompletionStage<T> onceAll(T response) {
    return batch.synced().thenApply(done -> response);
  }
}
