package io.capstan.internal.sdk.combine;

import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CasOutcome;
import io.capstan.client.Session;
import io.capstan.client.WriteOutcome;
import io.capstan.client.WriteResult;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.retry.UnknownWriteException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.internal.sdk.request.CallDeadline;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A compare-and-set that carries the changes of calls with different deadlines. It is sent with the
 * earliest deadline, so that the call which times out learns whether the write may have been
 * applied, and its request id. It is then retried under that id for the remaining calls.
 *
 * <p>Thread safety: the monitor guards the retry, which the callers' pending writes share.
 */
public final class CombinedWrite {
  public enum Outcome {
    APPLIED,
    CONFLICT,
    /** No response. A call that has not been failed had no effect, and can try again. */
    NONE
  }

  private final AsyncKeyspace keyspace;
  private final Session session;
  private final List<ReadModifyWrite> writers;
  private final Consumer<Answer<?>> onResponse;
  private final RowQueues queues;
  private final boolean combined;

  /** The number of callers that have not forgotten the write. */
  private final AtomicInteger holders;

  private @Nullable CompletableFuture<Answer<WriteResult>> latestRetry;

  public CombinedWrite(
      AsyncKeyspace keyspace,
      Session session,
      List<ReadModifyWrite> writers,
      Consumer<Answer<?>> onResponse) {
    this.keyspace = keyspace;
    this.session = session;
    this.writers = writers;
    this.onResponse = onResponse;
    this.queues = writers.get(0).caller().queues();
    this.combined = writers.size() > 1;
    this.holders = new AtomicInteger(writers.size());
  }

  public CompletionStage<Outcome> send(
      Function<AsyncKeyspace, CompletionStage<Answer<CasOutcome>>> request) {
    return request
        .apply(within(earliestDeadline()))
        .thenApply(answer -> answered(answer, answer.value().applied()))
        .exceptionallyCompose(thrown ->
            Futures.unwrap(thrown) instanceof UnknownWriteException unknown
                ? unanswered(unknown)
                : failed(thrown));
  }

  private Outcome answered(Answer<?> answer, boolean applied) {
    onResponse.accept(answer);
    return applied ? Outcome.APPLIED : Outcome.CONFLICT;
  }

  private CompletionStage<Outcome> failed(Throwable thrown) {
    boolean definite =
        Futures.unwrap(thrown) instanceof CapstanException failure && failure.failure().definite();
    if (combined && RawFailures.isFor(Failure.LIMIT_EXCEEDED, thrown)) {
      writers.get(writers.size() - 1).isolate(); // its value was the one sent
    } else {
      (definite ? removeAffected() : writers).forEach(call -> call.fail(thrown));
    }
    return CompletableFuture.completedStage(Outcome.NONE);
  }

  /** Removes the calls whose deadline caused a failure, or all calls if it had another cause. */
  private List<ReadModifyWrite> removeAffected() {
    List<ReadModifyWrite> late = writers.stream().filter(call -> call.deadline().isNear()).toList();
    List<ReadModifyWrite> affected = late.isEmpty() ? List.copyOf(writers) : late;
    writers.removeAll(affected);
    return affected;
  }

  private CompletionStage<Outcome> unanswered(UnknownWriteException unknown) {
    boolean early = writers.stream().noneMatch(call -> call.deadline().isNear());
    return combined && early ? awaitRetry(unknown) : resolve(unknown);
  }

  private CompletionStage<Outcome> resolve(UnknownWriteException unknown) {
    removeAffected().forEach(call -> call.fail(share(unknown, call.caller())));
    return writers.isEmpty() ? CompletableFuture.completedStage(Outcome.NONE) : awaitRetry(unknown);
  }

  private CompletionStage<Outcome> awaitRetry(UnknownWriteException unknown) {
    Duration limit = earliestDeadline();
    return Timers.pooled()
        .failAfter(limit, retry(unknown.write(), CallDeadline.after(limit)).copy())
        .thenApply(answer -> answered(answer, isApplied(answer.value())))
        .exceptionallyCompose(thrown -> {
          if (Futures.unwrap(thrown) instanceof TimeoutException
              || UnknownWrite.of(thrown).isPresent()) {
            return resolve(unknown);
          }
          // A lookup of the outcome fences the write, and the remaining calls try again.
          if (!RawFailures.isFor(Failure.FENCED, thrown)) {
            writers.forEach(call -> call.fail(thrown));
          }
          return CompletableFuture.completedStage(Outcome.NONE);
        });
  }

  private static boolean isApplied(WriteResult result) {
    return !(result instanceof WriteResult.CompareAndSet cas) || cas.outcome().applied();
  }

  /** Returns the final result, joins the retry in flight, or starts one. */
  private synchronized CompletableFuture<Answer<WriteResult>> retry(
      UnknownWrite write, CallDeadline deadline) {
    CompletableFuture<Answer<WriteResult>> earlier = latestRetry;
    if (earlier != null && !earlier.isDone()) {
      return earlier.exceptionallyCompose(
          thrown -> deadline.leftNanos() > 0 ? retry(write, deadline) : earlier);
    }
    if (earlier != null
        && earlier
            .handle((answer, thrown) -> thrown == null || UnknownWrite.of(thrown).isEmpty())
            .join()) {
      return earlier;
    }
    var started =
        within(deadline.left())
            .retry(write)
            .exceptionallyCompose(thrown ->
                combined && !deadline.isNear() && UnknownWrite.of(thrown).isPresent()
                    ? fence(write, deadline, thrown)
                    : CompletableFuture.failedStage(thrown))
            .toCompletableFuture();
    latestRetry = started;
    Futures.onCompletion(started, (answer, thrown) -> forgetIfAbandoned(write));
    return started;
  }

  /**
   * Fences a write whose retry was refused, for example because one call's value is too large. The
   * refusal says nothing about earlier attempts, so the calls may try again only after the fence.
   */
  private CompletionStage<Answer<WriteResult>> fence(
      UnknownWrite write, CallDeadline deadline, Throwable unknown) {
    return queues
        .outcome(write.requestId(), deadline.left())
        .handle((outcome, thrown) -> {
          if (outcome instanceof WriteOutcome.Never never) {
            write.forget();
            throw CapstanException.of(never.failure(), never.reason());
          }
          throw new CompletionException(Futures.unwrap(unknown));
        });
  }

  private void forgetIfAbandoned(UnknownWrite write) {
    if (holders.get() == 0) {
      write.forget();
    }
  }

  private Unresolved share(UnknownWriteException unknown, Participant caller) {
    UnknownWrite write = unknown.write();
    AtomicBoolean forgotten = new AtomicBoolean();
    Runnable forget =
        () -> {
          if (forgotten.compareAndSet(false, true)) {
            holders.decrementAndGet();
            forgetIfAbandoned(write);
          }
        };
    Function<Duration, CompletableFuture<WriteResult>> settle =
        limit ->
            retry(write, CallDeadline.after(limit))
                .thenApply(answer -> {
                  caller.observe(session);
                  return answer.value();
                });
    return new Unresolved(unknown, settle, forget);
  }

  private Duration earliestDeadline() {
    return writers.stream()
        .map(call -> call.deadline().left())
        .min(Duration::compareTo)
        .orElseThrow();
  }

  private AsyncKeyspace within(Duration limit) {
    return keyspace.with(keyspace.options().withDeadline(limit));
  }

  /** One caller's share of an unknown outcome, from which its pending write is made. */
  public static final class Unresolved extends RuntimeException {
    private static final long serialVersionUID = 1;

    public final UnknownWriteException unknown;
    public final transient Function<Duration, CompletableFuture<WriteResult>> settle;
    public final transient Runnable forget;

    private Unresolved(
        UnknownWriteException unknown,
        Function<Duration, CompletableFuture<WriteResult>> settle,
        Runnable forget) {
      super(unknown);
      this.unknown = unknown;
      this.settle = settle;
      this.forget = forget;
    }
  }
}
