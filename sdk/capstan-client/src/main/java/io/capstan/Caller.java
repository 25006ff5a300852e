package io.capstan;

import io.capstan.client.Answer;
import io.capstan.client.RequestOptions;
import io.capstan.client.retry.UnknownWrite;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How the requests of one keyspace are made: each is listened to, its receipts are handed on, and
 * it ends on the executor for callbacks.
 *
 * @param keyspace as the client below has it, with the options of these requests
 * @param receipts takes the receipt of each answer; null: none are asked for
 */
record Caller(
    io.capstan.client.AsyncKeyspace keyspace,
    Executor callbacks,
    RequestListener listener,
    @Nullable Consumer<Receipt> receipts) {
  static final RequestListener NOBODY = (verb, keyspace) -> failure -> {};

  Caller with(RequestOptions options) {
    return new Caller(keyspace.with(options), callbacks, listener, receipts);
  }

  Caller in(Session session) {
    return new Caller(keyspace.in(session.raw()), callbacks, listener, receipts);
  }

  Caller receipts(Consumer<Receipt> consumer) {
    return new Caller(
        keyspace.with(keyspace.options().withReceipt(true)), callbacks, listener, consumer);
  }

  /** For the parts of a request that is listened to itself. */
  Caller unheard() {
    return new Caller(keyspace, Runnable::run, NOBODY, receipts);
  }

  /**
   * A request that changes nothing, or of which nothing can be followed up.
   *
   * @param work is made by the caller that it is given: the same in the request's trace
   */
  <T> Call<T> read(String verb, @Nullable Object key, Function<Caller, CompletionStage<T>> work) {
    return call(verb, key, false, work);
  }

  /** A request that may change something. */
  <T> Call<T> write(String verb, @Nullable Object key, Function<Caller, CompletionStage<T>> work) {
    return call(verb, key, true, work);
  }

  private <T> Call<T> call(
      String verb,
      @Nullable Object key,
      boolean writes,
      Function<Caller, CompletionStage<T>> work) {
    String request =
        verb + " of " + keyspace.name() + (key == null ? "" : "/" + Failures.printed(key));
    Call<T> call =
        new Call<>(request, made -> writes ? PendingWrite.underWay(request, made.result()) : null);
    RequestListener.Ending ending = listener.began(verb, keyspace.name());
    var unused =
        begun(work, traced(ending.traceparent()))
            .whenComplete(
                (result, thrown) -> {
                  Throwable failure = thrown == null ? null : told(request, writes, thrown);
                  try {
                    ending.ended(Optional.ofNullable(failure));
                  } finally {
                    call.end(result, failure, callbacks);
                  }
                });
    return call;
  }

  private Caller traced(Optional<String> traceparent) {
    return traceparent.isEmpty()
        ? this
        : with(keyspace.options().withTraceparent(traceparent.get()));
  }

  /** A codec may throw before anything is sent. */
  private static <T> CompletionStage<T> begun(
      Function<Caller, CompletionStage<T>> work, Caller sender) {
    try {
      return work.apply(sender);
    } catch (RuntimeException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  private Throwable told(String request, boolean writes, Throwable thrown) {
    Throwable cause = Failures.cause(thrown);
    if (!(cause instanceof io.capstan.error.CapstanException failure)) {
      return cause;
    }
    UnknownWrite write = writes ? Failures.unknownWrite(failure) : null;
    return Failures.of(
        failure, request, write == null ? null : PendingWrite.unanswered(request, write, keyspace));
  }

  /** What a stage of the client below answered, its receipts taken care of. */
  <T> T answered(Answer<T> answer) {
    tell(answer.receipts());
    return answer.value();
  }

  void tell(List<io.capstan.client.Receipt> answered) {
    Consumer<Receipt> consumer = receipts;
    if (consumer != null) {
      answered.forEach(receipt -> consumer.accept(Receipt.of(receipt)));
    }
  }
}
