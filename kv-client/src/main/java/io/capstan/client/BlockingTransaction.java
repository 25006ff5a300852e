package io.capstan.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.client.transaction.TransactionAttempt;
import io.capstan.client.transaction.TransactionCalls;
import io.capstan.client.transaction.TransactionConflict;
import io.capstan.client.transaction.TransactionRun;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The blocking form of a transaction's attempt. Thread-safe; calls run one at a time. */
final class BlockingTransaction implements TransactionContext {
  private final TransactionAttempt attempt;
  private final AttemptOperations operations;
  private final @Nullable Thread owner;

  /** Creates a context that only {@code owner} may use, or any thread if it is null. */
  BlockingTransaction(TransactionAttempt attempt, @Nullable Thread owner) {
    this.attempt = attempt;
    this.operations = new AttemptOperations(attempt);
    this.owner = owner;
  }

  /** Runs a transaction with this thread as its executor. An interrupt aborts it. */
  static <T> T run(
      TransactionCalls calls,
      TransactionRun.Environment environment,
      Function<TransactionContext, T> body) {
    Waiting.requireMayBlock();
    BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    TransactionRun<T> run =
        new TransactionRun<>(
            calls,
            environment,
            tasks::add,
            attempt -> {
              try {
                return completedFuture(
                    body.apply(new BlockingTransaction(attempt, Thread.currentThread())));
              } finally {
                if (Thread.currentThread().isInterrupted()) {
                  calls.abort(Waiting.interruptedBeforeCommit());
                }
              }
            });
    CompletableFuture<T> result = run.start();
    runUntilDone(tasks, result, () -> run.abort(Waiting.interruptedBeforeCommit()));
    if (result.isCompletedExceptionally()) {
      rethrow(result.handle((value, failure) -> failure).join());
    }
    return result.join();
  }

  private static void runUntilDone(
      BlockingQueue<Runnable> tasks, CompletableFuture<?> result, Runnable onInterrupt) {
    boolean interrupted = false;
    while (!result.isDone()) {
      try {
        (tasks.isEmpty() ? tasks.take() : tasks.remove()).run();
      } catch (InterruptedException e) {
        interrupted = true;
        onInterrupt.run();
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @SuppressWarnings("unchecked") // a body in another JVM language may throw a checked exception
  private static <E extends Throwable> void rethrow(Throwable thrown) throws E {
    throw (E) thrown;
  }

  @Override
  public List<Optional<byte[]>> getAll(String keyspace, List<byte[]> keys) {
    return await(() -> operations.getAll(keyspace, keys));
  }

  @Override
  public Optional<Value> entry(String keyspace, byte[] key) {
    return await(() -> operations.entry(keyspace, key));
  }

  @Override
  public List<Row> scan(String keyspace, ScanRange range, @Nullable KeyFilter filter) {
    return await(() -> operations.scan(keyspace, range, filter));
  }

  @Override
  public void put(String keyspace, byte[] key, byte[] value, Duration ttl) {
    write(() -> operations.put(keyspace, key, value, ttl));
  }

  @Override
  public void putKeepingExpiry(String keyspace, byte[] key, byte[] value, Duration ttl) {
    write(() -> operations.putKeepingExpiry(keyspace, key, value, ttl));
  }

  @Override
  public void delete(String keyspace, byte[] key) {
    write(() -> operations.delete(keyspace, key));
  }

  @Override
  public void increment(String keyspace, byte[] key, long delta, Bounds bounds, Duration ttl) {
    write(() -> operations.increment(keyspace, key, delta, bounds, ttl));
  }

  @Override
  public synchronized void require(
      String keyspace,
      int incarnation,
      byte[] key,
      byte[] version,
      Supplier<RuntimeException> failure) {
    requireUsable();
    attempt.require(keyspace, incarnation, key, version, failure);
  }

  private synchronized void write(Supplier<CompletableFuture<?>> write) {
    requireUsable();
    try {
      CompletableFuture<?> admitted = write.get();
      // A write that needs no request is allowed on threads that must not block.
      if (!admitted.isDone() || admitted.isCompletedExceptionally()) {
        var unused = Waiting.onRead(() -> admitted.thenApply(done -> true));
      }
    } catch (Throwable e) {
      attempt.preventCommit(e);
      throw e;
    }
  }

  private synchronized <T> T await(Supplier<CompletionStage<T>> read) {
    requireUsable();
    return Waiting.onRead(read);
  }

  /** Ends the attempt, and commits it. Returns empty unless it conflicted. */
  synchronized Optional<TransactionConflict> commit() {
    attempt.requireOpen();
    attempt.end();
    attempt.requireComplete();
    return attempt.hasWrites() ? Waiting.onCommit(() -> attempt.commit(null)) : validate();
  }

  synchronized Optional<TransactionConflict> validate() {
    return Waiting.onRead(attempt::validate);
  }

  synchronized void close() {
    attempt.release();
  }

  private void requireUsable() {
    attempt.requireOpen();
    if (owner != null && !owner.equals(Thread.currentThread())) {
      var misuse =
          new IllegalStateException(
              "a transaction can be used only on the thread that runs its body; use getAll to read rows in parallel");
      attempt.preventCommit(misuse);
      throw misuse;
    }
  }
}
