package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.apply.ShardApplied;
import io.capstan.server.strong.log.EntryLog;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.request.BatchQueue.Batch;
import io.capstan.server.strong.request.BatchQueue.Expired;
import io.capstan.server.strong.scheduling.RoundPermits;
import io.capstan.server.strong.scheduling.ShardScheduler;
import io.capstan.server.strong.scheduling.SharedTimeouts.Alarm;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Group commit for a shard's log. Requests are queued until {@link PipelinePolicy} allows another
 * entry, and then share that entry.
 *
 * <p>An entry is a {@link ShardEntry}. A command can be refused (it definitely had no effect) only
 * while it is queued. Once its entry is submitted, anything other than the entry's result makes it
 * OUTCOME_UNKNOWN (writes.md R7).
 *
 * <p>The thread that queued a request or completed an entry submits the next entry when its task
 * ends. Large submissions, and those that could block, go through {@link ShardScheduler#submits}.
 * They run one at a time, which keeps commands and clock stamps in order. Thread-safe; no method
 * blocks.
 */
public final class WriteBatcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WriteBatcher.class);

  /** The minimum time between two scans for expired requests. */
  private static final long EXPIRY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The most writes that take less time to answer than a worker takes to wake. */
  private static final int INLINE_WRITES_MAX = 8;

  private final String name;
  private final EntryLog log;
  private final ReplicaRuntime runtime;
  private final BatchQueue queue;
  private final Runnable advance = this::submitIfDue;
  private final AtomicBoolean submitting = new AtomicBoolean();
  private final LongAdder entries = new LongAdder();
  private final RoundPermits.Permit permit;
  private final Alarm pacing;
  private final Alarm expiry;
  private volatile long earliestExpiryNanos;

  private WriteBatcher(String name, EntryLog log, ShardSettings settings, ReplicaRuntime runtime) {
    this.name = name;
    this.log = log;
    this.runtime = runtime;
    this.queue = new BatchQueue(settings);
    this.permit = runtime.scheduler().entries().create(() -> Flushes.soon(advance));
    this.pacing = runtime.scheduler().alarms().create(advance);
    this.expiry = runtime.scheduler().alarms().create(this::expire);
    this.earliestExpiryNanos = runtime.ticker().nanos();
  }

  /** Creates a batcher that accepts requests. The replica need not be the leader. */
  public static WriteBatcher start(
      String name, EntryLog log, ShardSettings settings, ReplicaRuntime runtime) {
    return new WriteBatcher(name, log, settings, runtime);
  }

  /** Queues a command and returns its outcome together with the position of its entry. */
  public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
    Pending.Write write = new Pending.Write(command, deadlineNanos);
    enqueue(write);
    return write.promise();
  }

  /**
   * Attaches a read barrier to the next entry (reads.md R2).
   *
   * @return the entry's position once it is applied locally, which proves that this replica was the
   *     leader after the call. Failures are always definite, because a read has no effect
   */
  public CompletionStage<LogPosition> barrier(long deadlineNanos, int keyspace) {
    Pending.Barrier barrier = new Pending.Barrier(deadlineNanos, keyspace);
    enqueue(barrier);
    return barrier.promise();
  }

  public int queued() {
    return queue.size();
  }

  /** Returns the number of entries committed through this batcher. */
  public long entryCount() {
    return entries.sum();
  }

  /** Refuses queued requests and fails in-flight writes with OUTCOME_UNKNOWN. */
  @Override
  public void close() {
    Expired all = queue.close();
    permit.release();
    pacing.cancel();
    expiry.cancel();
    failExpired(
        all, "the shard is closing", "the node shut down while the log entry was in flight");
  }

  private void enqueue(Pending pending) {
    CapstanException refusal = queue.offer(pending);
    if (refusal == null) {
      watchDeadline(pending);
      Flushes.soon(advance);
    } else {
      pending.fail(refusal);
    }
  }

  private void submitIfDue() {
    long now = runtime.ticker().nanos();
    long delay = queue.delayNanos(now, log.roundTripNanos());
    if (delay == 0 && hasPermit()) {
      try {
        Flushes.now(); // this task's responses must not wait for a submission that blocks
      } finally {
        startSubmission();
      }
    } else if (queue.isIdle()) {
      permit.release(); // it may have been granted after its requests had expired
    } else if (delay > 0 && delay != PipelinePolicy.NEVER) {
      pacing.setNoLaterThan(now + delay);
    }
  }

  /**
   * A batch needs no permit if it is large already, or if its round mostly waits for the network.
   */
  private boolean hasPermit() {
    return queue.hasLargeBatch()
        || PipelinePolicy.isDistant(log.roundTripNanos())
        || permit.acquire();
  }

  private void startSubmission() {
    if (submitting.compareAndSet(false, true)) {
      try {
        // The first entry may wait for the clock.
        boolean quick = entries.sum() > 0 && queue.isQuickToEncode();
        if (!quick || !log.tryWithoutBlocking(() -> submitNext(true))) {
          runtime.scheduler().submits().execute(() -> submitNext(false));
        }
      } catch (OutOfMemoryError noThread) {
        submitting.set(false); // the next request tries again
        throw noThread;
      }
    }
  }

  private void submitNext(boolean quick) {
    try {
      Batch batch = queue.take(runtime.ticker().nanos(), log.roundTripNanos());
      if (batch != null) {
        Thread submitter = Thread.currentThread();
        submit(batch)
            .whenComplete((result, failure) -> {
              boolean onApplyThread = failure == null && !submitter.equals(Thread.currentThread());
              dispatch(batch, quick && onApplyThread, () -> finish(batch, result, failure));
            });
      }
    } finally {
      submitting.set(false);
    }
    Flushes.soon(advance); // on behalf of the threads that found the flag set
  }

  /** Finishes a few writes on the apply thread if no others wait, and all else on the workers. */
  private void dispatch(Batch batch, boolean mayRunHere, Runnable finish) {
    if (mayRunHere && batch.weight() <= INLINE_WRITES_MAX && queue.hasOnlyWritesOf(batch)) {
      try {
        Flushes.afterWithoutInlining(finish);
      } catch (RuntimeException e) {
        LOG.error("Failed to complete the writes of {}", name, e);
      }
    } else {
      runtime.scheduler().completions().add(batch.weight(), finish);
    }
  }

  private CompletionStage<ShardApplied> submit(Batch batch) {
    try {
      ShardEntry.Builder entry = ShardEntry.newBuilder();
      runtime.shardClock().stamp(entry, log::leaderAge);
      int writes = 0;
      for (Pending pending : batch.requests()) {
        if (pending instanceof Pending.Write write) {
          entry.addCommands(write.command());
          writes += write.weight();
        }
      }
      int commands = entry.getCommandsCount();
      byte[] encoded = EntryCodec.encode(entry.build());
      runtime.events().entrySubmitted(writes, encoded.length);
      return log.submit(encoded).thenApply(result -> requireOutcomes(result, commands));
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static ShardApplied requireOutcomes(Object result, int commands) {
    if (result instanceof ShardApplied applied && applied.outcomes().size() == commands) {
      return applied;
    }
    throw new IllegalStateException(commands + " commands were answered by " + result);
  }

  private void finish(Batch batch, @Nullable ShardApplied applied, @Nullable Throwable failure) {
    permit.release();
    queue.finish(batch, runtime.ticker().nanos());
    if (batch.weight() >= PipelinePolicy.LARGE_BATCH && queue.size() > 0) {
      runtime.replies().execute(advance);
    } else {
      Flushes.soon(advance);
    }
    if (applied != null) {
      entries.increment();
      completeBatch(batch.requests(), applied);
    } else {
      fail(batch.requests(), entryFailure(failure), queue.submitted());
    }
  }

  private CapstanException entryFailure(@Nullable Throwable failure) {
    Throwable cause = failure == null ? null : Futures.unwrap(failure);
    if (cause instanceof CapstanException error) {
      return error;
    }
    LOG.error("The batcher of {} lost an entry's result", name, cause);
    return unknown("the entry's result was lost: " + cause);
  }

  private static void completeBatch(List<Pending> batch, ShardApplied applied) {
    int next = 0;
    for (Pending pending : batch) {
      if (pending instanceof Pending.Write write) {
        write
            .promise()
            .complete(new CommandResult(applied.outcomes().get(next++), applied.position()));
      } else if (pending instanceof Pending.Barrier barrier) {
        barrier.promise().complete(applied.position());
      } else {
        throw new AssertionError(pending);
      }
    }
  }

  private void watchDeadline(Pending pending) {
    long earliest = earliestExpiryNanos;
    expiry.setNoLaterThan(earliest + Math.max(0, pending.deadlineNanos() - earliest));
  }

  private void expire() {
    long now = runtime.ticker().nanos();
    earliestExpiryNanos = now + EXPIRY_PAUSE_NANOS;
    Expired expired = queue.removeExpired(now);
    expired.unfinished().stream()
        .filter(pending -> pending.deadlineNanos() - now > 0)
        .forEach(this::watchDeadline);
    failExpired(
        expired,
        "the deadline passed while the request waited for the shard's log",
        "the deadline passed before the entry was known to be committed");
  }

  private void failExpired(Expired expired, String ifQueued, String ifSubmitted) {
    if (expired.queued().isEmpty() && expired.submitted().isEmpty()) {
      return;
    }
    runtime
        .replies()
        .execute(() -> {
          fail(expired.submitted(), unknown(ifSubmitted), List.of());
          fail(expired.queued(), refused(ifQueued), expired.unfinished());
        });
  }

  /** Fails requests. A write is not refused if it has a duplicate among {@code mayCommit}. */
  private static void fail(
      List<Pending> failed, CapstanException failure, List<Pending> mayCommit) {
    Set<Object> ids = new HashSet<>();
    if (failure.failure().definite() && !failed.isEmpty()) {
      mayCommit.forEach(pending -> ids.addAll(pending.requestIds()));
    }
    for (Pending pending : failed) {

      pending.fail(
          !ids.isEmpty() && !Collections.disjoint(ids, pending.requestIds())
              ? unknown("a duplicate of the request is still pending and may be applied")
              : reasonFor(pending, failure));
    }
  }

  /** Returns a request's failure, made definite for a barrier because a barrier has no effect. */
  private static CapstanException reasonFor(Pending pending, CapstanException failure) {
    return pending instanceof Pending.Barrier && !failure.failure().definite()
        ? refused("the read was not confirmed: " + failure.getMessage())
        : failure;
  }

  private static CapstanException refused(@Nullable String message) {
    return CapstanException.of(Failure.UNAVAILABLE, String.valueOf(message));
  }

  private static CapstanException unknown(String message) {
    return CapstanException.of(Failure.OUTCOME_UNKNOWN, message);
  }
}
