package io.capstan;

import io.capstan.client.Answer;
import io.capstan.client.RangeDeletion;
import io.capstan.client.RequestOptions;
import io.capstan.client.WriteResult;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.runtime.Futures;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The request context of a keyspace. Reports each request to the listener, forwards its receipts,
 * and completes it on the callback executor.
 *
 * @param keyspace the low-level keyspace, with the request options applied
 * @param receipts receives the receipt of each response, or null if receipts are not requested
 */
record Caller(
    io.capstan.client.AsyncKeyspace keyspace,
    Executor callbacks,
    RequestListener listener,
    @Nullable Consumer<Receipt> receipts,
    TransactionGuard guard) {
  static final RequestListener NO_LISTENER = (verb, keyspace) -> failure -> {};

  Caller with(RequestOptions options) {
    return new Caller(keyspace.with(options), callbacks, listener, receipts, guard);
  }

  Caller in(Session session) {
    return new Caller(keyspace.in(session.raw()), callbacks, listener, receipts, guard);
  }

  Caller receipts(Consumer<Receipt> consumer) {
    return new Caller(
        keyspace.with(keyspace.options().withReceipt(true)), callbacks, listener, consumer, guard);
  }

  /** Returns a caller without a listener, for subrequests of a request that is already reported. */
  Caller withoutListener() {
    return new Caller(keyspace, Runnable::run, NO_LISTENER, receipts, guard);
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

  /** Like {@link #read(String, Object, Function)}, but returns only a part of the result. */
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
        verb + " of " + keyspace.name() + (key == null ? "" : "/" + Failures.printed(key));
    RequestListener.Ending ending = listener.began(verb, keyspace.name());
    CompletionStage<R> whole = start(work, traced(ending.traceparent()));
    Call<T> call =
        new Call<>(
            request,
            self ->
                writes
                    ? PendingWrite.inFlight(request, self.result().thenCompose(part -> whole))
                    : null);
    Futures.onCompletion(
        whole.thenApply(returned),
        (result, thrown) -> {
          Throwable failure = thrown == null ? null : translate(request, writes, thrown);
          try {
            long superseded = thrown == null ? superseded(whole.toCompletableFuture().join()) : 0;
            if (superseded > 0) {
              ending.superseded(superseded);
            }
            ending.ended(Optional.ofNullable(failure));
          } finally {
            call.end(result, failure, callbacks);
          }
        });
    return call;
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
  private static <T> CompletionStage<T> start(
      Function<Caller, CompletionStage<T>> work, Caller sender) {
    try {
      return work.apply(sender);
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  private Throwable translate(String request, boolean writes, Throwable thrown) {
    Throwable cause = Futures.unwrap(thrown);
    if (!(cause instanceof io.capstan.error.CapstanException failure)) {
      return cause;
    }
    UnknownWrite write = writes ? Failures.unknownWrite(failure) : null;
    return Failures.of(
        failure, request, write == null ? null : PendingWrite.unanswered(request, write, keyspace));
  }

  /** Forwards the receipts of a low-level response and returns its value. */
  <T> T answered(Answer<T> answer) {
    notifyListener(answer.receipts());
    return answer.value();
  }

  void notifyListener(List<io.capstan.client.Receipt> answered) {
    Consumer<Receipt> consumer = receipts;
    if (consumer != null) {
      answered.forEach(receipt -> consumer.accept(Receipt.of(receipt)));
    }
  }
}
