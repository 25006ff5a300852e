package io.capstan;

import io.capstan.client.retry.UnknownWrite;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.internal.sdk.combine.CombinedWrite;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A handle for resolving a write whose outcome is unknown. Thread-safe.
 *
 * <p>Settle the write promptly: a STRONG keyspace remembers it for an hour, and an EVENTUAL
 * keyspace accepts retries for 35 seconds by default. Until then the write uses memory in the
 * cluster, unless it is {@linkplain #forget forgotten}.
 */
public final class PendingWrite {
  private final String request;
  private final Callbacks callbacks;
  private final @Nullable UnknownWrite write;
  private final Runnable forget;
  private final Function<Duration, CompletableFuture<WriteOutcome>> attempt;
  private @Nullable CompletableFuture<WriteOutcome> latest;
  private boolean forgotten;

  private PendingWrite(
      String request,
      Callbacks callbacks,
      @Nullable UnknownWrite write,
      Runnable forget,
      Function<Duration, CompletableFuture<WriteOutcome>> attempt) {
    this.request = request;
    this.callbacks = callbacks;
    this.write = write;
    this.forget = forget;
    this.attempt = attempt;
  }

  /** Returns a handle for a write that received no response. */
  static PendingWrite unanswered(
      String request,
      UnknownWrite write,
      io.capstan.client.AsyncKeyspace keyspace,
      Callbacks callbacks) {
    return new PendingWrite(
        request,
        callbacks,
        write,
        write::forget,
        limit ->
            keyspace
                .with(keyspace.options().withDeadline(limit))
                .retry(write)
                .thenApply(answer -> WriteOutcome.answered(answer.value()))
                .toCompletableFuture());
  }

  /** Returns a replacement for this unused handle, which passes its outcome through a function. */
  PendingWrite reviewedBy(Function<WriteOutcome, CompletableFuture<WriteOutcome>> review) {
    return new PendingWrite(
        request, callbacks, write, forget, limit -> attempt.apply(limit).thenCompose(review));
  }

  /** Returns one caller's handle for an unanswered write that other calls may share. */
  static PendingWrite combined(
      String request, CombinedWrite.Unresolved share, Callbacks callbacks) {
    return new PendingWrite(
        request,
        callbacks,
        share.unknown.write(),
        share.forget,
        limit -> share.settle.apply(limit).thenApply(WriteOutcome::answered));
  }

  /**
   * Returns a handle for a write still in flight whose caller stopped waiting. Settling it retries
   * the write only if its outcome turns out to be unknown.
   */
  static PendingWrite inFlight(String request, CompletableFuture<?> result, Callbacks callbacks) {
    return new PendingWrite(
        request,
        callbacks,
        null,
        () ->
            Futures.onCompletion(
                result, (answer, failure) -> handleIn(failure).ifPresent(PendingWrite::forget)),
        limit ->
            result
                .<WriteOutcome>thenApply(WriteOutcome::answered)
                .exceptionallyCompose(failure ->
                    handleIn(failure)
                        .<CompletableFuture<WriteOutcome>>map(
                            own -> own.call(limit, answer -> answer, Runnable::run))
                        .orElseGet(() -> CompletableFuture.failedFuture(failure))));
  }

  /** Returns the handle of a write that ended with an unknown outcome. */
  private static Optional<PendingWrite> handleIn(@Nullable Throwable failure) {
    return failure != null && Futures.unwrap(failure) instanceof OutcomeUnknownException unknown
        ? unknown.pendingWrite()
        : Optional.empty();
  }

  /**
   * Retries the write under its original request id until the outcome is known. The write is
   * applied at most once. Once the result is final, every further call reports that same result.
   *
   * @param limit how long to keep trying; this method can be called again afterward
   * @return true if the write was applied, or false if it was conditional and its condition failed.
   *     A transaction with an {@code otherwise()} branch has then run that branch. For an
   *     interrupted {@code putAll}, false means that some of its rows failed
   * @throws OutcomeUnknownException if the outcome is still unknown. The exception has no {@link
   *     CapstanException#pendingWrite} if retrying can no longer reveal the outcome, for example
   *     because the client is closed
   * @throws RefusedException if the write was not applied and never will be. It is a {@link
   *     LockLostException} if a lock that the transaction required is lost
   * @throws IllegalStateException if the write was {@linkplain #forget forgotten} while its outcome
   *     was unknown
   */
  public boolean settle(Duration limit) {
    return answer(limit).isApplied();
  }

  /** Like {@link #settle}, but does not block. */
  public CompletableFuture<Boolean> settleAsync(Duration limit) {
    return call(limit, WriteOutcome::isApplied, callbacks.async());
  }

  /** Like {@link #settle}, but returns the full result of the write. */
  public WriteOutcome answer(Duration limit) {
    return call(limit, answer -> answer, callbacks.waiting()).await();
  }

  /** Like {@link #answer}, but does not block. */
  public CompletableFuture<WriteOutcome> answerAsync(Duration limit) {
    return call(limit, answer -> answer, callbacks.async());
  }

  private <T> Call<T> call(Duration limit, Function<WriteOutcome, T> result, Executor executor) {
    Call<T> call = new Call<>(request, executor, interrupted -> this);
    Futures.onCompletionAsync(
        Timers.pooled().failAfter(limit, outcome(limit).copy()).thenApply(result),
        executor,
        (answer, failure) -> call.end(answer, failure == null ? null : translate(failure)));
    return call;
  }

  /**
   * Returns the final result, joins the attempt in flight, or starts a new one. A joined attempt
   * may have a shorter time limit, so another attempt follows if it leaves the write held.
   */
  private synchronized CompletableFuture<WriteOutcome> outcome(Duration limit) {
    CompletableFuture<WriteOutcome> earlier = latest;
    if (earlier != null && !earlier.isDone()) {
      return earlier.exceptionallyCompose(failure -> outcome(limit));
    }
    if (earlier != null && earlier.handle((answer, failure) -> isFinal(failure)).join()) {
      return earlier;
    }
    if (forgotten) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              request
                  + ": the write was forgotten and cannot be settled; it may have been applied"));
    }
    CompletableFuture<WriteOutcome> started = attempt.apply(limit);
    latest = started;
    return started;
  }

  /**
   * Returns whether an attempt's result is final. A handle without a write asks the write's own
   * handle again after any failure, because that handle remembers a final one.
   */
  private boolean isFinal(@Nullable Throwable failure) {
    return failure == null || (write != null && Failures.unknownWrite(failure) == null);
  }

  private Throwable translate(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    if (cause instanceof io.capstan.error.CapstanException error) {
      boolean held = Failures.unknownWrite(error) != null;
      return Failures.of(error, request, held ? this : null);
    }
    return cause instanceof TimeoutException
        ? new OutcomeUnknownException(
            Failure.OUTCOME_UNKNOWN, request + ": still in flight", cause, this)
        : cause;
  }

  /**
   * Returns the write's request id, for logs, {@link Capstan#outcome} and {@code kv outcome}. It is
   * empty if the caller stopped waiting while the write was still in flight.
   */
  public Optional<String> requestId() {
    return Optional.ofNullable(write).map(UnknownWrite::requestId);
  }

  /**
   * Abandons the write. Its outcome can no longer be determined from its request id. A write that
   * is still in flight continues, and is released when it ends.
   */
  public void forget() {
    CompletableFuture<WriteOutcome> last;
    synchronized (this) {
      forgotten = true;
      last = latest;
    }
    forget.run();
    if (last != null) { // a write cannot be released during an attempt
      Futures.onCompletion(last, (answer, failure) -> forget.run());
    }
  }

  @Override
  public String toString() {
    return "PendingWrite[" + request + "]";
  }
}
