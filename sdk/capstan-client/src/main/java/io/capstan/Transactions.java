package io.capstan;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.internal.sdk.callback.TransactionGuard;
import io.capstan.internal.sdk.callback.WaitingThread;
import io.capstan.runtime.Futures;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A runner of transactions, with their deadline and session. Immutable. */
public final class Transactions {
  static final String VERB = "transact";

  private final CapstanClient client;
  private final io.capstan.client.Transactions raw;
  private final Callbacks callbacks;
  private final RequestListener listener;
  private final TransactionGuard guard;

  Transactions(
      CapstanClient client,
      io.capstan.client.Transactions raw,
      Callbacks callbacks,
      RequestListener listener,
      TransactionGuard guard) {
    this.client = client;
    this.raw = raw;
    this.callbacks = callbacks;
    this.listener = listener;
    this.guard = guard;
  }

  /** Returns a runner that allows {@code deadline} for all attempts of a transaction together. */
  public Transactions within(Duration deadline) {
    return new Transactions(
        client,
        raw.with(RequestOptions.DEFAULT.withDeadline(deadline)),
        callbacks,
        listener,
        guard);
  }

  /** Returns a runner whose transactions belong to {@code session} instead of the default one. */
  public Transactions in(Session session) {
    return new Transactions(client, raw.in(session.raw()), callbacks, listener, guard);
  }

  /**
   * Runs {@code body} on this thread, and then commits its writes atomically. If a row that the
   * body read has changed, the body runs again, so it must have no other side effects.
   *
   * <p>To abort, throw from the body. The exception propagates if the body's reads were consistent;
   * otherwise, the body runs again. An interrupt aborts the transaction unless its commit was
   * already sent.
   *
   * @throws UnavailableException if conflicts or an outage last until the deadline; nothing is
   *     written
   * @throws OutOfBoundsException if the reads were consistent, but an increment violates its bounds
   * @throws LockLostException if a required lock was released or taken over; nothing is written
   * @throws RefusedException if a limit is exceeded or a keyspace is unsupported; nothing is
   *     written
   * @throws OutcomeUnknownException if the transaction may have committed; settle its {@link
   *     PendingWrite} instead of running it again
   * @throws IllegalStateException if the body starts another transaction, ignores a failed write,
   *     uses its argument on another thread, or calls a keyspace of this client directly
   */
  public void run(Consumer<TransactionContext> body) {
    var unused =
        call(tx -> {
          body.accept(tx);
          return true;
        });
  }

  /** Like {@link #run}, but returns the result of the attempt that committed. */
  public <T> T call(Function<TransactionContext, T> body) {
    WaitingThread.checkMayBlock();
    RequestListener.Ending ending = listener.began(VERB, "");
    Throwable failure = null;
    try {
      return execute(traced(ending), body);
    } catch (Throwable e) {
      failure = e;
      throw e;
    } finally {
      ending.ended(Optional.ofNullable(failure));
    }
  }

  private <T> T execute(
      io.capstan.client.Transactions traced, Function<TransactionContext, T> body) {
    guard.requireNotNested();
    AtomicReference<TransactionAdapter> latest =
        new AtomicReference<>(new TransactionAdapter(this));
    try {
      return traced.call(tx -> {
        TransactionAdapter adapter = new TransactionAdapter(this);
        latest.set(adapter);
        return adapter.complete(
            guard.runBody(() -> body.apply(new TransactionContext(tx, adapter))));
      });
    } catch (io.capstan.error.CapstanException e) {
      throw Objects.requireNonNull(latest.get()).translate(e);
    } catch (LockLostException e) {
      throw e.withCallerStack(); // a network thread may have created it
    }
  }

  /**
   * Like {@link #call}, but does not block. The body runs on the client's callback executor, and
   * returns a stage that depends on all of its reads and writes. The future fails with the
   * exceptions of {@link #run}.
   *
   * <p>If canceling the returned future succeeds, nothing is written. Canceling fails while a
   * commit is in flight, so that its outcome is not lost, but it still prevents another attempt.
   */
  public <T> CompletableFuture<T> callAsync(
      Function<AsyncTransactionContext, ? extends CompletionStage<T>> body) {
    guard.requireNotNested();
    RequestListener.Ending ending = listener.began(VERB, "");
    AtomicReference<TransactionAdapter> latest =
        new AtomicReference<>(new TransactionAdapter(this));
    CompletableFuture<T> run =
        start(
            traced(ending),
            tx -> {
              TransactionAdapter adapter = new TransactionAdapter(this);
              latest.set(adapter);
              return Objects.requireNonNull(
                      body.apply(new AsyncTransactionContext(tx, adapter)),
                      "the body returned null instead of a stage")
                  .thenApply(adapter::complete);
            });
    return reported(
        run, ending, thrown -> Objects.requireNonNull(latest.get()).translateAny(thrown));
  }

  private <T> CompletableFuture<T> start(
      io.capstan.client.Transactions traced,
      Function<io.capstan.client.AsyncTransactionContext, CompletionStage<T>> body) {
    try {
      callbacks.checkBacklog();
      return traced.callAsync(body, guard.forBody(callbacks.async()));
    } catch (RuntimeException e) {
      return failedFuture(e);
    }
  }

  /**
   * Returns the application's future, which completes after the listener and can cancel the run.
   */
  private static <T> CompletableFuture<T> reported(
      CompletableFuture<T> run, RequestListener.Ending ending, UnaryOperator<Throwable> translate) {
    CompletableFuture<T> result =
        new CompletableFuture<>() {
          @Override
          public boolean cancel(boolean mayInterrupt) {
            return run.cancel(mayInterrupt) && super.cancel(mayInterrupt);
          }
        };
    Futures.onCompletion(
        run,
        (value, thrown) ->
            TransactionGuard.runOutside(() -> {
              Optional<Throwable> failure = Optional.ofNullable(thrown).map(translate);
              try {
                ending.ended(failure);
              } finally {
                failure.ifPresentOrElse(
                    result::completeExceptionally, () -> result.complete(value));
              }
            }));
    Futures.onCompletion(
        result,
        (value, thrown) -> {
          if (!run.isDone()) { // the application has completed the future, as orTimeout does
            run.cancel(false);
          }
        });
    return result;
  }

  private io.capstan.client.Transactions traced(RequestListener.Ending ending) {
    return ending
        .traceparent()
        .map(RequestOptions.DEFAULT::withTraceparent)
        .map(raw::with)
        .orElse(raw);
  }

  /**
   * Returns the handle of a commit whose outcome is unknown, or null for any other failure.
   *
   * @param review returns the outcome to report for the one that was settled
   */
  @Nullable PendingWrite pendingWrite(
      io.capstan.error.CapstanException failure,
      Function<WriteOutcome, CompletableFuture<WriteOutcome>> review) {
    UnknownWrite write = Failures.unknownWrite(failure);
    // A retry uses the keyspace in the original request.
    return write == null
        ? null
        : PendingWrite.unanswered(VERB, write, client.keyspaceAsync(""), callbacks)
            .reviewedBy(review);
  }

  /** Checks that this runner's client acquired the hold, which is thus in the same cluster. */
  void admit(Hold hold) {
    if (!hold.caller().guard().equals(guard)) {
      throw new IllegalArgumentException(
          "the hold comes from another client; acquire it with the client that runs the transaction");
    }
  }

  /** Returns a keyspace's codecs, after checking that it has this runner's client and session. */
  <K, V> AsyncKeyspace<K, V> admit(AsyncKeyspace<K, V> keyspace) {
    Caller caller = keyspace.caller();
    if (!caller.guard().equals(guard)) {
      throw new IllegalArgumentException(
          "keyspace '%s' comes from another client; get it from the client that runs the transaction"
              .formatted(keyspace.name()));
    }
    if (raw.isInOtherSession(caller.keyspace())) {
      throw new IllegalArgumentException(
          "keyspace '%s' has another session than the transaction; use client.transactions().in(session)"
              .formatted(keyspace.name()));
    }
    return keyspace;
  }
}
