package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.StoreException;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The failure state of a {@link ReplicaWriter}. After a failed write or sync, all partitions reject
 * writes. The store is then reopened, with one attempt per second, so that later writes build on
 * the state that is actually on disk. Thread-safe.
 */
final class WriterHealth {
  private static final Logger LOG = LoggerFactory.getLogger(WriterHealth.class);
  private static final long RETRY_MILLIS = 1000;

  private final ReplicaState state;
  private final WriterLock lock;
  private final ScheduledExecutorService timers;
  private final Consumer<Throwable> failUnsynced;
  private final Runnable recovered;
  private final AtomicBoolean isRetryScheduled = new AtomicBoolean();
  private final AtomicLong reopenings = new AtomicLong();
  private volatile @Nullable Throwable failure;

  /** True if writes were suspended after a sync, so that reopening loses nothing. */
  private volatile boolean isSynced;

  /**
   * Creates a healthy instance.
   *
   * @param failUnsynced fails the batches that wait for a sync, because reopening may lose them
   * @param recovered runs once writes are accepted again
   */
  WriterHealth(
      ReplicaState state,
      WriterLock lock,
      ScheduledExecutorService timers,
      Consumer<Throwable> failUnsynced,
      Runnable recovered) {
    this.state = state;
    this.lock = lock;
    this.timers = timers;
    this.failUnsynced = failUnsynced;
    this.recovered = recovered;
  }

  /** Returns the failure that currently prevents writes, or null. */
  @Nullable Throwable failure() {
    return failure;
  }

  long reopenings() {
    return reopenings.get();
  }

  /** Returns the error for a write that a failure has prevented or may have lost. */
  static CapstanException refusal(Throwable cause) {
    return CapstanException.of(
        Failure.REPLICA_FAILED, "the rows of this node cannot be written: " + cause);
  }

  /** Reports a failed write or sync. Requires the lock, in either mode. */
  void failed(Throwable cause) {
    LOG.error("Rejecting writes to EVENTUAL keyspaces until the disk recovers", cause);
    refuseUntilReopened(cause, false);
  }

  /** Syncs, and rejects writes until the store has been reopened. Requires the exclusive lock. */
  void suspend(Throwable cause) {
    try {
      if (failure == null) { // a sync after a failed one can falsely succeed
        state.store().flush();
      }
      refuseUntilReopened(cause, failure == null);
    } catch (StoreException e) {
      failed(e);
    }
  }

  /** Rejects writes until the store has been reopened. Requires the lock, in either mode. */
  private void refuseUntilReopened(Throwable cause, boolean synced) {
    isSynced = synced;
    failure = cause;
    failUnsynced.accept(cause);
    state.trees().forget(slice -> !synced);
    retryLater();
  }

  private void retryLater() {
    if (isRetryScheduled.compareAndSet(false, true)) {
      Runnable retry = () -> lock.exclusively(this::recover);
      var unused = timers.schedule(retry, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void recover() {
    isRetryScheduled.set(false);
    // Another partition may have finished a batch after the failure.
    failUnsynced.accept(Objects.requireNonNull(failure));
    try {
      state.reopen(isSynced);
      reopenings.incrementAndGet();
      failure = null;
      recovered.run();
      LOG.info("Accepting writes to EVENTUAL keyspaces again");
    } catch (StoreCorruptException e) {
      // Only startup records the loss and triggers a rebuild.
      failure =
          new StoreException(
              "rows were lost: restart this node to rebuild them from the other replicas", e);
      LOG.error("Writes to EVENTUAL keyspaces are rejected until this node restarts", failure);
    } catch (RuntimeException e) {
      LOG.debug("The disk has not recovered yet", e);
      failure = e;
      retryLater();
    }
  }
}
