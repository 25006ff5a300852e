package io.capstan.server.replication.log;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Threads;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.replication.EntryLog;
import io.capstan.server.replication.LogPosition;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.ShardSettings;
import io.capstan.server.replication.rows.ShardApplied;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Group commit for a shard's log. One entry is in flight at a time, and requests that arrive in the
 * meantime are batched into the next one.
 *
 * <p>An entry is a {@link ShardEntry}. A command can be refused (it definitely had no effect) only
 * while it is queued. Once its entry is submitted, anything other than the entry's result makes it
 * OUTCOME_UNKNOWN (protocols.md R7). Thread-safe; callers never block; a dedicated thread submits
 * the entries, which can block briefly.
 */
public final class WriteBatcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WriteBatcher.class);
  private static final long EXPIRY_INTERVAL_MILLIS = 20;
  private static final long CLOSE_TIMEOUT_MILLIS = 2000;

  private final String name;
  private final EntryLog log;
  private final ReplicaRuntime runtime;
  private final BatchQueue queue;
  private final Runnable wake;
  private final LongAdder entries = new LongAdder();

  private final CompletableFuture<Object> closing = new CompletableFuture<>();
  private final Thread thread;

  private final Sweeper expiry;
  // The requests in the entry that is in flight.
  private volatile List<Pending> inFlight = List.of();

  /** Creates a batcher without starting its thread. The replica need not be the leader. */
  WriteBatcher(String name, EntryLog log, ShardSettings settings, ReplicaRuntime runtime) {
    this.name = name;
    this.log = log;
    this.runtime = runtime;
    this.queue = new BatchQueue(settings);
    this.wake = queue::wake;
    this.expiry =
        new Sweeper(
            runtime.timers(),
            EXPIRY_INTERVAL_MILLIS,
            () -> !queue.isIdle() && !closing.isDone(),
            this::expire);
    this.thread = Threads.daemon("batcher-" + name, this::run);
  }

  public static WriteBatcher start(
      String name, EntryLog log, ShardSettings settings, ReplicaRuntime runtime) {
    WriteBatcher batcher = new WriteBatcher(name, log, settings, runtime);
    batcher.thread.start();
    return batcher;
  }

  /** Queues a command and returns its outcome together with the position of its entry. */
  public CompletionStage<Written> write(Command command, long deadlineNanos) {
    Pending.Write write = new Pending.Write(command, deadlineNanos);
    enqueue(write);
    return write.promise();
  }

  /**
   * Attaches a read barrier to the next entry (protocols.md R2).
   *
   * @return the entry's position once it is applied locally, which proves that this replica was the
   *     leader after the call. Failures are always definite, because a read has no effect
   */
  public CompletionStage<LogPosition> barrier(long deadlineNanos) {
    Pending.Barrier barrier = new Pending.Barrier(deadlineNanos);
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
    fail(queue.close(), pending -> refused("the shard is closing"));
    closing.completeExceptionally(
        CapstanException.of(
            Failure.OUTCOME_UNKNOWN, "the node shut down while the log entry was in flight"));
    try {
      thread.join(CLOSE_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void enqueue(Pending pending) {
    CapstanException refusal = queue.offer(pending);
    if (refusal == null) {
      Flushes.soon(wake);
      expiry.soon();
    } else {
      pending.fail(refusal);
    }
  }

  private void run() {
    for (List<Pending> batch = queue.take(); !batch.isEmpty(); batch = queue.take()) {
      inFlight = batch;
      submitBatch(batch);
      inFlight = List.of();
    }
  }

  /** Submits a batch as one entry, blocks for the result, and completes the batch's requests. */
  private void submitBatch(List<Pending> batch) {
    List<Pending.Write> writes =
        batch.stream()
            .filter(Pending.Write.class::isInstance)
            .map(Pending.Write.class::cast)
            .toList();
    try {
      byte[] entry = encode(writes);
      runtime.events().entrySubmitted(writes.size(), entry.length);
      Object result = result(log.submit(entry));
      entries.increment();
      if (!(result instanceof ShardApplied applied) || applied.outcomes().size() != writes.size()) {
        throw new IllegalStateException(writes.size() + " commands were answered by " + result);
      }
      runtime.replies().execute(() -> completeBatch(batch, applied));
    } catch (CapstanException e) {
      fail(batch, pending -> e);
    } catch (RuntimeException e) {
      LOG.error("The batcher of {} lost an entry's result", name, e);
      fail(batch, pending -> unknown("the entry's result was lost: " + e));
    }
  }

  private byte[] encode(List<Pending.Write> writes) {
    ShardEntry.Builder entry = ShardEntry.newBuilder();
    runtime.shardClock().stamp(entry, log::leaderAge);
    writes.forEach(write -> entry.addCommands(write.command()));
    return EntryCodec.encode(entry.build());
  }

  private Object result(CompletionStage<Object> entry) {
    try {
      return CompletableFuture.anyOf(entry.toCompletableFuture(), closing).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof CapstanException error) {
        throw error;
      }
      throw e;
    }
  }

  private static void completeBatch(List<Pending> batch, ShardApplied applied) {
    int next = 0;
    for (Pending pending : batch) {
      if (pending instanceof Pending.Write write) {
        write.promise().complete(new Written(applied.outcomes().get(next++), applied.position()));
      } else if (pending instanceof Pending.Barrier barrier) {
        barrier.promise().complete(applied.position());
      } else {
        throw new AssertionError(pending);
      }
    }
  }

  private void expire() {
    long now = runtime.ticker().nanos();
    fail(
        queue.removeExpired(now),
        pending ->
            hasDuplicate(pending)
                ? unknown("the deadline passed, but a duplicate of the request is still pending")
                : refused("the deadline passed while the request waited for the shard's log"));
    List<Pending> expired =
        inFlight.stream().filter(pending -> pending.deadlineNanos() - now <= 0).toList();
    fail(
        expired,
        pending -> unknown("the deadline passed before the entry was known to be committed"));
  }

  private boolean hasDuplicate(Pending pending) {
    return inFlight.stream().anyMatch(pending::isDuplicateOf) || queue.hasDuplicateOf(pending);
  }

  private void fail(List<Pending> failed, Function<Pending, CapstanException> reason) {
    if (!failed.isEmpty()) {
      runtime
          .replies()
          .execute(() -> failed.forEach(pending -> pending.fail(reasonFor(pending, reason))));
    }
  }

  /** Returns a request's failure, made definite for a barrier because a barrier has no effect. */
  private static CapstanException reasonFor(
      Pending pending, Function<Pending, CapstanException> reason) {
    CapstanException failure = reason.apply(pending);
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
