package io.capstan.client.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.transaction.TransactionReads.Read;
import io.capstan.error.CapstanException;
import io.capstan.protocol.Feature;
import io.capstan.v1.GetResult;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of an optimistic transaction. It never blocks, and its futures complete on any
 * thread. A read sees exactly the writes that were made before its call. Thread-safe; no request is
 * sent and no future is completed under its lock.
 */
public final class TransactionAttempt {
  private final TransactionCalls calls;
  private final TransactionReads reads;
  private final TransactionBuffer buffer;
  private final Requirements requirements = new Requirements();

  /** The writes whose keyspace or feature was not yet known to be available. */
  private final List<CompletableFuture<?>> admissions = new ArrayList<>();

  private @Nullable Throwable failedCall;
  private boolean ended;

  TransactionAttempt(TransactionCalls calls, TransactionReads reads, long startMillis) {
    this.calls = calls;
    this.reads = reads;
    this.buffer = new TransactionBuffer(startMillis);
  }

  /** Returns an attempt that is never repeated, so its reads must not be stale. */
  public static TransactionAttempt single(TransactionCalls calls, long startMillis) {
    return new TransactionAttempt(calls, new TransactionReads(calls, false), startMillis);
  }

  /**
   * Fetches the rows that a conflicted attempt read. They are validated only if they are read
   * again. A reader gets them from one snapshot, which it keeps for other rows if it {@code holds}.
   */
  CompletableFuture<?> prefetch(TransactionAttempt previous, boolean holds) {
    List<TransactionKey> keys = previous.readKeys();
    return (previous.hasWrites() ? reads.prefetchEach(keys) : reads.prefetchSnapshot(keys, holds))
        .thenAccept(responses -> responses.forEach(this::cache));
  }

  /**
   * Like {@link #prefetch(TransactionAttempt, boolean)}, but starts from the rows of a locking
   * read.
   */
  CompletableFuture<?> prefetch(
      TransactionAttempt previous, Map<TransactionKey, GetResult> locked) {
    cache(new Read<>(locked, ReadSet.UNCONFIRMED));
    return reads
        .prefetchEach(previous.readKeys().stream().filter(key -> !locked.containsKey(key)).toList())
        .thenAccept(responses -> responses.forEach(this::cache));
  }

  /** Returns the rows as the writes so far leave them. Expiry times are exact only on request. */
  public CompletableFuture<List<GetResult>> read(
      String keyspace, List<byte[]> keys, boolean withExpiry) {
    List<BufferedWrite> rows =
        whileOpen(() ->
            keys.stream().map(key -> buffer.writeOf(TransactionKey.of(keyspace, key))).toList());
    if (rows.isEmpty()) {
      return completedFuture(List.of());
    }
    calls.requireTimeLeft();
    return calls
        .admit(keyspace, null)
        .thenCompose(admitted -> fetch(whileOpen(() -> buffer.missing(rows, withExpiry))))
        .thenApply(fetched -> whileOpen(() -> buffer.read(rows, withExpiry)));
  }

  private CompletableFuture<Void> fetch(List<TransactionKey> keys) {
    return keys.isEmpty() ? CompletableFuture.allOf() : reads.fetch(keys).thenAccept(this::cache);
  }

  private synchronized void cache(Read<Map<TransactionKey, GetResult>> read) {
    read.result().forEach((key, row) -> buffer.reads().add(key, row, read.snapshot()));
  }

  public CompletableFuture<List<ScanResult.Row>> scan(RangeQuery query) {
    TransactionScan scan = whileOpen(() -> buffer.scan(query));
    calls.requireTimeLeft();
    return calls
        .admit(query.range().keyspace(), Feature.RANGE_LOCKS)
        .thenCompose(admitted -> finish(scan));
  }

  private CompletableFuture<List<ScanResult.Row>> finish(TransactionScan scan) {
    Optional<Transact.Step> next = whileOpen(() -> Optional.ofNullable(scan.advance()));
    if (next.isEmpty()) {
      return completedFuture(scan.rows());
    }
    return reads
        .page(next.get())
        .thenCompose(page -> {
          synchronized (this) {
            scan.add(page.result(), page.snapshot());
          }
          return finish(scan);
        });
  }

  /** Buffers a write at once. If the cluster does not admit it, the future and the commit fail. */
  public CompletableFuture<?> write(
      String keyspace, byte[] key, @Nullable Feature feature, UnaryOperator<BufferedWrite> change) {
    requireOpen();
    try {
      calls.requireTimeLeft();
      CompletableFuture<?> admitted = calls.admit(keyspace, feature);
      return whileOpen(() -> {
        buffer.write(TransactionKey.of(keyspace, key), change);
        if (!admitted.isDone() || admitted.isCompletedExceptionally()) {
          admissions.add(admitted);
        }
        return admitted;
      });
    } catch (Throwable e) {
      preventCommit(e);
      throw e;
    }
  }

  /** Makes the commit fail with {@code failure} unless a row has the version. Sends nothing. */
  public synchronized void require(
      String keyspace,
      int incarnation,
      byte[] key,
      byte[] version,
      Supplier<RuntimeException> failure) {
    requireOpen();
    try {
      requirements.add(
          TransactionKey.of(keyspace, key),
          new Requirements.Required(incarnation, ByteString.copyFrom(version), failure));
    } catch (RuntimeException e) {
      preventCommit(e);
      throw e;
    }
  }

  public synchronized void preventCommit(Throwable cause) {
    failedCall = cause;
  }

  /** Throws if a commit could apply only some of the writes that the caller intended. */
  public synchronized void requireComplete() {
    if (failedCall != null) {
      throw new IllegalStateException(
          "the transaction wrote nothing, because one of its calls failed; do not ignore "
              + failedCall,
          failedCall);
    }
  }

  /** Commits an attempt that has ended and is complete. Returns empty unless it conflicted. */
  public CompletableFuture<Optional<TransactionConflict>> commit(
      @Nullable TransactionKey contended) {
    if (requirements.isEmpty()) {
      return hasWrites() ? commitWrites(contended) : validate();
    }
    requirements.requireUnused(lockSet());
    return requirements
        .admit(calls)
        .thenCompose(admitted -> hasWrites() ? commitWrites(contended) : validateAndCheck())
        .thenApply(requirements::enforce);
  }

  /** Checks the requirements last. A version that is current then was current during the reads. */
  private CompletableFuture<Optional<TransactionConflict>> validateAndCheck() {
    return validate()
        .thenCompose(conflict ->
            conflict.isPresent()
                ? completedFuture(conflict)
                : calls.execute(requirements.addedTo(List.of()), null));
  }

  private CompletableFuture<Optional<TransactionConflict>> commitWrites(
      @Nullable TransactionKey contended) {
    return CompletableFuture.allOf(locked(() -> admissions.toArray(CompletableFuture<?>[]::new)))
        .thenCompose(admitted -> fetch(locked(buffer::missingForCommit)))
        .thenCompose(fetched -> sendCommit(contended));
  }

  private CompletableFuture<Optional<TransactionConflict>> sendCommit(
      @Nullable TransactionKey contended) {
    List<Transact.Step> steps;
    try {
      steps = requirements.addedTo(locked(buffer::commitSteps));
    } catch (CapstanException failedIncrement) {
      return validate()
          .thenApply(conflict -> Optional.of(conflict.orElseThrow(() -> failedIncrement)));
    }
    CompletableFuture<Optional<TransactionConflict>> outcome = calls.execute(steps, contended);
    List<Transact.Step> increments =
        steps.stream().filter(Transact.Step::hasBoundedIncrement).toList();
    return increments.isEmpty()
        ? outcome
        : outcome
            .handle((conflict, failure) ->
                failure == null
                    ? conflict.filter(failed -> failed.step().hasBoundedIncrement()).isPresent()
                    : isFailedIncrement(failure))
            .thenCompose(failed -> failed ? recheck(increments) : outcome);
  }

  public static boolean isFailedIncrement(Throwable thrown) {
    return switch (CapstanException.from(thrown).failure()) {
      case OUT_OF_BOUNDS, NOT_A_NUMBER, NUMBER_OVERFLOW -> true;
      default -> false;
    };
  }

  /**
   * Evaluates increments that a shard rejected again, in one snapshot with the validation of the
   * reads. A commit reports any one failed step, and an increment may stem from a stale read. If
   * the increments would now succeed, the result is a conflict.
   */
  private CompletableFuture<Optional<TransactionConflict>> recheck(List<Transact.Step> increments) {
    List<BufferedWrite> rows =
        locked(() -> increments.stream().map(TransactionKey::of).map(buffer::writeOf).toList());
    List<Transact.Step> steps =
        Stream.concat(
                rows.stream().map(row -> row.key().get()), locked(buffer.reads()::checks).stream())
            .toList();
    return calls
        .send(Transact.newBuilder().addAllSteps(steps).build())
        .thenApply(result -> {
          if (!result.getApplied()) {
            return TransactionConflict.of(steps, result);
          }
          for (int i = 0; i < rows.size(); i++) {
            var unused = rows.get(i).evaluate(result.getResults(i).getRow());
          }
          return Optional.of(new TransactionConflict(increments.get(0)));
        });
  }

  /**
   * Returns a row or range that changed after it was read, or empty if the reads are consistent.
   */
  public CompletableFuture<Optional<TransactionConflict>> validate() {
    return readsOneSnapshot()
        ? completedFuture(Optional.empty())
        : calls.execute(locked(buffer.reads()::checks), null);
  }

  synchronized boolean readsOneSnapshot() {
    return buffer.reads().isOneSnapshot();
  }

  synchronized boolean hasScanned() {
    return !buffer.reads().usedRanges().isEmpty();
  }

  synchronized LockSet lockSet() {
    return buffer.lockSet();
  }

  public synchronized boolean hasWrites() {
    return buffer.hasWrites();
  }

  private synchronized List<TransactionKey> readKeys() {
    return List.copyOf(buffer.reads().usedRows().keySet());
  }

  /** Refuses further reads and writes. */
  public synchronized void end() {
    ended = true;
  }

  /** Ends the attempt, and releases what it holds in the cluster. */
  public void release() {
    end();
    reads.release();
  }

  public synchronized void requireOpen() {
    if (ended) {
      throw new IllegalStateException(
          "the transaction has ended; use it only inside its body, or before commit or close");
    }
  }

  private synchronized <T> T whileOpen(Supplier<T> action) {
    requireOpen();
    return action.get();
  }

  private synchronized <T> T locked(Supplier<T> action) {
    return action.get();
  }
}
