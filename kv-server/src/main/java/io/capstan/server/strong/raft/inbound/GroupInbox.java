package io.capstan.server.strong.raft.inbound;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * The queues of one replica's requests. Ratis can block on any request, so each group waits on
 * pooled threads of its own, and holds none while it is idle. Thread-safe.
 *
 * @param entries runs appends with entries, and snapshot notifications, in arrival order
 * @param heartbeats runs empty appends, which must not wait behind a full log queue
 * @param termLock lets the replica process requests of one term at a time (elections.md R3). Ratis
 *     3.3.0 accepts entries under the division's lock but appends them after releasing it, so votes
 *     for another leader, and that leader's requests, must wait until the entries are in the log
 * @param slots bounds the requests, and so the threads and memory, that a blocked replica holds
 */
record GroupInbox(
    Executor entries, Executor heartbeats, TermLock termLock, Semaphore slots, HeldNotice notice) {
  private static final int SLOTS = 256;
  private static final int BYTES_PER_SLOT = 128 << 10;

  /** The most slots per request, so that a leader's whole window of large appends fits. */
  private static final int SLOTS_PER_REQUEST_MAX = 4;

  static GroupInbox on(Executor pool) {
    return new GroupInbox(
        MoreExecutors.newSequentialExecutor(pool),
        MoreExecutors.newSequentialExecutor(pool),
        new TermLock(),
        new Semaphore(SLOTS),
        new HeldNotice());
  }

  /** Returns true if no request is queued or being delivered. */
  boolean isIdle() {
    return slots.availablePermits() == SLOTS;
  }

  /** Starts a request on the executor, or fails it if too many are waiting. */
  <R> CompletableFuture<R> submit(
      Executor executor, int bytes, Supplier<CompletableFuture<R>> request) {
    int taken = Math.min(1 + bytes / BYTES_PER_SLOT, SLOTS_PER_REQUEST_MAX);
    if (!slots.tryAcquire(taken)) {
      return CompletableFuture.failedFuture(
          Status.RESOURCE_EXHAUSTED
              .withDescription("the replica is not keeping up")
              .asRuntimeException());
    }
    return CompletableFuture.completedFuture(request)
        .thenComposeAsync(queued -> start(queued, taken), executor);
  }

  private <R> CompletableFuture<R> start(Supplier<CompletableFuture<R>> request, int taken) {
    try {
      return request.get();
    } finally {
      slots.release(taken);
    }
  }
}
