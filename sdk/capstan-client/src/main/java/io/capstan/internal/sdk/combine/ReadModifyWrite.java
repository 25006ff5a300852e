package io.capstan.internal.sdk.combine;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.Session;
import io.capstan.client.Value;
import io.capstan.client.contention.AttemptBudget;
import io.capstan.internal.sdk.request.CallDeadline;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One caller's atomic read-modify-write of a row. It waits in the row's {@link RowQueue}, and takes
 * part in one {@link CombinedAttempt} at a time.
 *
 * <p>A timer can fail the call at any time, except while it is {@linkplain #claim claimed} for a
 * write. Such a failure is therefore definite.
 */
public final class ReadModifyWrite {
  /** A function from a row's value to its change, or to empty if nothing is to be written. */
  public interface Modifier extends Function<Optional<ByteString>, Optional<RowChange>> {
    /** Fetches whatever else the function needs for this value. Not called for an UPDATE. */
    default CompletableFuture<?> prepare(Optional<ByteString> input) {
      return CompletableFuture.allOf();
    }
  }

  public enum Kind {
    /** A change by the application's function, which runs on the caller's executor. */
    UPDATE,
    /** A change by a quick function of this library. */
    EXCHANGE,
    /** Like EXCHANGE, but on a recipe's own row, whose intermediate values nobody watches. */
    RECIPE
  }

  /** The result of the function for one input: a change, no change, or an exception. */
  record Evaluation(
      Optional<ByteString> input, Optional<RowChange> change, @Nullable Throwable thrown) {}

  private enum State {
    WAITING,
    CLAIMED,
    DONE
  }

  private final Participant caller;
  private final RowId row;
  private final CallDeadline deadline;
  private final Kind kind;
  private final Modifier modifier;
  private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
  private final AtomicBoolean hasTimer = new AtomicBoolean();
  private final CompletableFuture<Optional<ByteString>> result = new CompletableFuture<>();
  private volatile String delayReason = "the cluster or the calls on this key were too slow";
  private volatile long functionNanos;
  private @Nullable CompletableFuture<Evaluation> evaluation;
  private @Nullable Source source;
  private boolean writesAlone;
  private boolean attempted;

  /** The stored row on which an evaluation was based. */
  private record Source(Optional<ByteString> version, Optional<Instant> expiry) {
    Source(Optional<Value> read) {
      this(read.map(row -> ByteString.copyFrom(row.version())), read.flatMap(Value::expiresAt));
    }

    boolean isSameOrTouched(Source later) {
      return version.equals(later.version) || !expiry.equals(later.expiry);
    }
  }

  public ReadModifyWrite(
      Participant caller, byte[] key, CallDeadline deadline, Kind kind, Modifier modifier) {
    this.caller = caller;
    this.row = new RowId(caller.keyspace(), key);
    this.deadline = deadline;
    this.kind = kind;
    this.modifier = modifier;
  }

  /** Runs the call, and returns the row's previous value. */
  public CompletionStage<Optional<ByteString>> run() {
    caller.queues().add(this);
    return result;
  }

  Participant caller() {
    return caller;
  }

  RowId row() {
    return row;
  }

  CallDeadline deadline() {
    return deadline;
  }

  Kind kind() {
    return kind;
  }

  /** Returns how long the function's latest run took, including the wait for its executor. */
  long functionNanos() {
    return functionNanos;
  }

  /**
   * Starts the function. The application's previous result is reused if at most the row's expiry
   * has changed, so that touches cannot starve a slow function.
   */
  CompletableFuture<Evaluation> evaluate(Optional<ByteString> input, Optional<Value> read) {
    if (kind != Kind.UPDATE) {
      return modifier
          .prepare(input)
          .handle((ready, thrown) ->
              thrown == null
                  ? apply(input)
                  : new Evaluation(input, Optional.empty(), Futures.unwrap(thrown)));
    }
    Source current = new Source(read);
    boolean reusable = source != null && source.isSameOrTouched(current);
    source = current;
    if (evaluation == null || !reusable || !evaluation.join().input.equals(input)) {
      long start = Ticker.system().nanos();
      evaluation =
          CompletableFuture.supplyAsync(
              () -> {
                Evaluation done = apply(input);
                functionNanos = Ticker.system().nanos() - start;
                return done;
              },
              caller.callbacks());
    }
    return evaluation;
  }

  private Evaluation apply(Optional<ByteString> input) {
    try {
      return new Evaluation(input, isDone() ? Optional.empty() : modifier.apply(input), null);
    } catch (Throwable e) { // other JVM languages throw checked exceptions from any function
      return new Evaluation(input, Optional.empty(), e);
    }
  }

  /** Records a response that served this call. Throws if the caller's session is foreign. */
  void observe(Answer<?> answer, Session sender) {
    if (!isDone()) {
      caller.observe(sender);
      caller.notifyListener(answer.receipts());
    }
  }

  boolean writesAlone() {
    return writesAlone;
  }

  /** Keeps the call out of combined writes, because the cluster may refuse its value. */
  void isolate() {
    writesAlone = true;
  }

  void delayedBy(String reason) {
    delayReason = reason;
  }

  /**
   * Enforces the deadline. A call that shares nothing relies on its requests' deadlines instead.
   */
  void startTimer() {
    if (!isDone() && hasTimer.compareAndSet(false, true)) {
      Timers.Timer timer = Timers.pooled().schedule(deadline.left(), this::expire);
      Futures.onCompletion(result, (previous, failure) -> timer.cancel());
    }
  }

  private void expire() {
    if (state.compareAndSet(State.WAITING, State.DONE)) {
      result.completeExceptionally(deadline.exceeded(delayReason));
    }
  }

  /** Returns how long the call can still wait before its next write. */
  long spareNanos(AttemptBudget budget) {
    return attempted
        ? deadline.spareNanos(budget)
        : budget.firstSpareNanos(deadline.leftNanos(), deadline.limit());
  }

  /** Returns true if the call is waiting and has time for a write. Fails it if it has no time. */
  boolean checkTime(AttemptBudget budget) {
    if (spareNanos(budget) <= 0) {
      expire();
    }
    return !isDone();
  }

  /** Returns true if the call's change may be sent. The sender must end or release the call. */
  boolean claim() {
    return state.compareAndSet(State.WAITING, State.CLAIMED);
  }

  /** Lets the call wait again, once its change is known not to have been applied. */
  void release() {
    attempted |= state.compareAndSet(State.CLAIMED, State.WAITING);
  }

  public boolean isDone() {
    return state.get() == State.DONE;
  }

  /** Ends the call with an evaluation that has taken effect. */
  void complete(Evaluation committed) {
    if (committed.thrown != null) {
      fail(committed.thrown);
    } else if (state.getAndSet(State.DONE) != State.DONE) {
      result.complete(committed.input);
    }
  }

  void fail(Throwable failure) {
    if (state.getAndSet(State.DONE) != State.DONE) {
      result.completeExceptionally(failure);
    }
  }
}
