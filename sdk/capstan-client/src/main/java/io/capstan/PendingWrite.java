package io.capstan;

import io.capstan.client.retry.UnknownWrite;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A write that may have happened, and the way to find out.
 *
 * <p>Settle it soon: a STRONG keyspace remembers the write for an hour, and an EVENTUAL one accepts
 * it for half a minute. Until then it costs the cluster memory, unless it is {@linkplain #forget
 * forgotten}.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class PendingWrite {
  private final String request;
  private final @Nullable UnknownWrite write;
  private final Function<Duration, CompletableFuture<WriteOutcome>> attempt;
  private @Nullable CompletableFuture<WriteOutcome> latest;

  private PendingWrite(
      String request,
      @Nullable UnknownWrite write,
      Function<Duration, CompletableFuture<WriteOutcome>> attempt) {
    this.request = request;
    this.write = write;
    this.attempt = attempt;
  }

  /** One that no answer came to. */
  static PendingWrite unanswered(
      String request, UnknownWrite write, io.capstan.client.AsyncKeyspace keyspace) {
    return new PendingWrite(
        request,
        write,
        limit ->
            keyspace
                .with(keyspace.options().withDeadline(limit))
                .retry(write)
                .thenApply(answer -> WriteOutcome.answered(answer.value()))
                .toCompletableFuture());
  }

  /** One that nobody waits for any more; if it ends as unknown, it is sent again. */
  static PendingWrite underWay(String request, CompletableFuture<?> result) {
    return new PendingWrite(
        request,
        null,
        limit ->
            result
                .<WriteOutcome>thenApply(WriteOutcome::answered)
                .exceptionallyCompose(
                    failure ->
                        Failures.cause(failure) instanceof OutcomeUnknownException unknown
                                && unknown.pendingWrite().isPresent()
                            ? unknown.pendingWrite().get().answerAsync(limit)
                            : CompletableFuture.failedFuture(failure)));
  }

  /**
   * Sends the write again under its id until it is known what became of it. It takes effect once in
   * all.
   *
   * @param limit how long to go on; it may be called again
   * @return true: it has happened; false: it was conditional, and its condition did not hold
   * @throws OutcomeUnknownException when it is still not known
   * @throws RefusedException when it has not happened and never will
   */
  public boolean settle(Duration limit) {
    return answer(limit).isApplied();
  }

  /** The same without blocking. */
  public CompletableFuture<Boolean> settleAsync(Duration limit) {
    return call(limit, WriteOutcome::isApplied);
  }

  /** The same as {@link #settle}, with what the write answered. */
  public WriteOutcome answer(Duration limit) {
    Call.checkMayBlock();
    return call(limit, answer -> answer).await();
  }

  /** The same without blocking. */
  public CompletableFuture<WriteOutcome> answerAsync(Duration limit) {
    return call(limit, answer -> answer);
  }

  private <T> Call<T> call(Duration limit, Function<WriteOutcome, T> result) {
    Call<T> call = new Call<>(request, interrupted -> this);
    var unused =
        outcome(limit)
            .copy()
            .orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS)
            .thenApply(result)
            .whenComplete(
                (answer, failure) ->
                    call.end(answer, failure == null ? null : told(failure), Runnable::run));
    return call;
  }

  /**
   * What is known, or will be by an attempt that is under way. One that was begun with less
   * patience and fails is followed by another.
   */
  private synchronized CompletableFuture<WriteOutcome> outcome(Duration limit) {
    CompletableFuture<WriteOutcome> earlier = latest;
    if (earlier != null && !earlier.isDone()) {
      return earlier.exceptionallyCompose(failure -> outcome(limit));
    }
    if (earlier == null || earlier.isCompletedExceptionally()) {
      earlier = attempt.apply(limit);
      latest = earlier;
    }
    return earlier;
  }

  private Throwable told(Throwable failure) {
    Throwable cause = Failures.cause(failure);
    if (cause instanceof io.capstan.error.CapstanException known) {
      boolean held = Failures.unknownWrite(known) != null;
      return Failures.of(known, request, held ? this : null);
    }
    return cause instanceof TimeoutException
        ? new OutcomeUnknownException(
            Failure.OUTCOME_UNKNOWN, request + ": still under way", cause, this)
        : cause;
  }

  /**
   * The write's id as text for logs, {@link Capstan#outcome} and {@code kv outcome}. Empty: nobody
   * waits for it any more, and it is still under way.
   */
  public Optional<String> requestId() {
    return Optional.ofNullable(write).map(UnknownWrite::requestId);
  }

  /** Gives it up: whether it happened will never be known through its id. */
  public void forget() {
    if (write != null) {
      write.forget();
    }
  }

  @Override
  public String toString() {
    return "PendingWrite[" + request + "]";
  }
}
