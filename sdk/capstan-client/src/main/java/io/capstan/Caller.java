package io.capstan;

import io.capstan.client.Answer;
import io.capstan.client.RangeDeletion;
import io.capstan.client.RequestOptions;
import io.capstan.client.WriteResult;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.internal.sdk.callback.TaskSequence;
import io.capstan.internal.sdk.callback.TransactionGuard;
import io.capstan.internal.sdk.combine.CombinedWrite;
import io.capstan.internal.sdk.combine.Participant;
import io.capstan.internal.sdk.combine.RowQueues;
import io.capstan.internal.sdk.request.CallDeadline;
import io.capstan.internal.sdk.request.KeyText;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The request context of a keyspace. Reports each request to the listener, forwards its receipts,
 * and completes it, all on {@code callbacks}.
 *
 * @param keyspace the low-level keyspace, with the request options applied
 * @param callbacks the executor for application code. A request attaches codecs and functions to
 *     its stages with the {@code Async} methods and its sender's executor.
 * @param receipts receives the receipt of each response, or null if receipts are not requested
 */
record Caller(
    io.capstan.client.AsyncKeyspace keyspace,
    Callbacks threads,
    Executor callbacks,
    RequestListener listener,
    @Nullable Consumer<Receipt> receipts,
    TransactionGuard guard,
    Sharing sharing)
    implements Participant {
  static final RequestListener NO_LISTENER = (verb, keyspace) -> failure -> {};
  private static final Executor DIRECT = Runnable::run;

  Caller with(RequestOptions options) {
    return new Caller(
        keyspace.with(options), threads, callbacks, listener, receipts, guard, sharing);
  }

  /** Returns a caller whose requests end by the deadline. */
  Caller within(CallDeadline deadline) {
    return with(keyspace.options().withDeadline(deadline.left()));
  }

  Caller in(Session session) {
    return new Caller(
        keyspace.in(session.raw()),
        threads,
        callbacks,
        listener,
        receipts,
        guard,
        sharing.in(session));
  }

  Caller receipts(Consumer<Receipt> consumer) {
    return new Caller(
        keyspace.with(keyspace.options().withReceipt(true)),
        threads,
        callbacks,
        listener,
        consumer,
        guard,
        sharing);
  }

  /**
   * Returns a caller for one request, whose application code this thread runs in {@link
   * Call#await}.
   */
  Caller blocking() {
    return on(threads.waiting());
  }

  /**
   * Returns a caller for subrequests of a request that is already reported. They complete on the
   * network thread, so they must not run application code.
   */
  Caller withoutListener() {
    return new Caller(
        keyspace, threads, DIRECT, NO_LISTENER, orderedReceipts(callbacks), guard, sharing);
  }

  private Caller on(Executor executor) {
    return executor.equals(callbacks)
        ? this
        : new Caller(keyspace, threads, executor, listener, receipts, guard, sharing);
  }

  /** Returns the caller through which one request sends. */
  private Caller sender() {
    Executor executor = callbacks.equals(threads) ? threads.async() : callbacks;
    return receipts == null
        ? on(executor)
        : new Caller(
            keyspace, threads, executor, listener, orderedReceipts(executor), guard, sharing);
  }

  /** The receipt consumer of one request, which any thread may call. */
  private record OrderedReceipts(Consumer<Receipt> consumer, TaskSequence sequence)
      implements Consumer<Receipt> {
    @Override
    public void accept(Receipt receipt) {
      sequence.execute(() -> consumer.accept(receipt));
    }

    /** Delays a response until its receipts are consumed, and fails it if the consumer threw. */
    <R> CompletionStage<R> before(CompletionStage<R> response) {
      return response.whenCompleteAsync(
          (value, thrown) -> {
            Throwable failure = sequence.failure();
            if (thrown == null && failure != null) {
              throw new CompletionException(failure);
            }
          },
          sequence);
    }
  }

  private @Nullable Consumer<Receipt> orderedReceipts(Executor executor) {
    return receipts == null || receipts instanceof OrderedReceipts
        ? receipts
        : new OrderedReceipts(receipts, new TaskSequence(executor));
  }

  /**
   * Starts a request that needs no {@link PendingWrite}: a read, or a write whose outcome cannot be
   * resolved later.
   *
   * @param work sends the request through the given caller, which carries the request's trace
   *     context
   */
  <T> Call<T> read(String verb, @Nullable Object key, Function<Caller, CompletionStage<T>> work) {
    return call(verb, key, false, work, result -> result);
  }

  /**
   * Like {@link #read(String, Object, Function)}, but converts the result with {@code returned},
   * which may run application code.
   */
  <R, T> Call<T> read(
      String verb,
      @Nullable Object key,
      Function<Caller, CompletionStage<R>> work,
      Function<R, T> returned) {
    return call(verb, key, false, work, returned);
  }

  /** Starts a write. An unknown outcome carries a {@link PendingWrite} where possible. */
  <T> Call<T> write(String verb, @Nullable Object key, Function<Caller, CompletionStage<T>> work) {
    return call(verb, key, true, work, result -> result);
  }

  /**
   * Like {@link #write(String, Object, Function)}, but returns only a part of the result. The
   * listener and the {@link PendingWrite} still see the whole result.
   */
  <R, T> Call<T> write(
      String verb,
      @Nullable Object key,
      Function<Caller, CompletionStage<R>> work,
      Function<R, T> returned) {
    return call(verb, key, true, work, returned);
  }

  private <R, T> Call<T> call(
      String verb,
      @Nullable Object key,
      boolean writes,
      Function<Caller, CompletionStage<R>> work,
      Function<R, T> returned) {
    guard.requireOutside(verb);
    String request =
        verb + " of " + keyspace.name() + (key == null ? "" : "/" + KeyText.printed(key));
    RequestListener.Ending ending = listener.began(verb, keyspace.name());
    Caller sender = traced(ending.traceparent()).sender();
    CompletableFuture<R> whole = start(work, sender).toCompletableFuture();
    Call<T> call =
        new Call<>(
            request,
            sender.callbacks,
            self ->
                writes
                    ? PendingWrite.inFlight(request, self.thenCompose(part -> whole), threads)
                    : null);
    // A call that is refused at once returns a future that has already failed.
    boolean refused = whole.isCompletedExceptionally() && Threads.mayBlock();
    Futures.onCompletionAsync(
        whole,
        refused ? DIRECT : sender.callbacks,
        (response, thrown) -> {
          T result = null;
          Throwable failure = thrown;
          try {
            result = thrown == null ? returned.apply(response) : null;
          } catch (Throwable e) {
            failure = e;
          }
          failure = failure == null ? null : translate(request, writes, failure);
          try {
            report(ending, response, failure);
          } finally {
            call.end(result, failure);
          }
        });
    return call;
  }

  private static void report(
      RequestListener.Ending ending, @Nullable Object response, @Nullable Throwable failure) {
    long superseded = superseded(response);
    if (superseded > 0) {
      ending.superseded(superseded);
    }
    ending.ended(Optional.ofNullable(failure));
  }

  /** Returns the number of discarded writes in the result of a request. */
  private static long superseded(@Nullable Object result) {
    if (result instanceof WriteResult.Put put) {
      return put.superseded() ? 1 : 0;
    }
    if (result instanceof WriteResult.Delete delete) {
      return delete.superseded() ? 1 : 0;
    }
    if (result instanceof PutAllResult<?> all) {
      return all.superseded().size();
    }
    return result instanceof RangeDeletion deletion ? deletion.superseded() : 0;
  }

  private Caller traced(Optional<String> traceparent) {
    return traceparent.isEmpty()
        ? this
        : with(keyspace.options().withTraceparent(traceparent.get()));
  }

  /** Runs {@code work}, turning a thrown exception, such as a codec's, into a failed stage. */
  private <T> CompletionStage<T> start(Function<Caller, CompletionStage<T>> work, Caller sender) {
    try {
      if (callbacks.equals(threads)) {
        threads.checkBacklog();
      }
      CompletionStage<T> response = work.apply(sender);
      boolean subrequest = receipts instanceof OrderedReceipts;
      return !subrequest && sender.receipts instanceof OrderedReceipts ordered
          ? ordered.before(response)
          : response;
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  private Throwable translate(String request, boolean writes, Throwable thrown) {
    Throwable cause = Futures.unwrap(thrown);
    if (cause instanceof CombinedWrite.Unresolved share) {
      if (!writes) {
        share.forget.run();
      }
      return Failures.of(
          share.unknown, request, writes ? PendingWrite.combined(request, share, threads) : null);
    }
    if (!(cause instanceof io.capstan.error.CapstanException failure)) {
      return cause;
    }
    UnknownWrite write = writes ? Failures.unknownWrite(failure) : null;
    return Failures.of(
        failure,
        request,
        write == null ? null : PendingWrite.unanswered(request, write, keyspace, threads));
  }

  /**
   * Forwards the receipts of a low-level response and returns its value. Any thread may call this.
   */
  <T> T answered(Answer<T> answer) {
    notifyListener(answer.receipts());
    return answer.value();
  }

  @Override
  public io.capstan.client.Session session() {
    return sharing.session();
  }

  @Override
  public RowQueues queues() {
    return sharing.queues();
  }

  @Override
  public boolean wantsReceipts() {
    return receipts != null;
  }

  @Override
  public void observe(io.capstan.client.Session sender) {
    sharing.observe(sender);
  }

  @Override
  public void notifyListener(List<io.capstan.client.Receipt> answered) {
    Consumer<Receipt> consumer = orderedReceipts(callbacks);
    if (consumer != null) {
      answered.forEach(receipt -> consumer.accept(Receipt.of(receipt)));
    }
  }
}
