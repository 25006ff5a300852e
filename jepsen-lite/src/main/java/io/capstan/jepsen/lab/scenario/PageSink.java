package io.capstan.jepsen.lab.scenario;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Consumer;

/** A subscriber with unlimited demand. Thread-safe. */
final class PageSink<T> implements Flow.Subscriber<T>, AutoCloseable {
  private final Consumer<T> pages;
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private final Consumer<Throwable> failures;

  PageSink(Consumer<T> pages, Consumer<Throwable> failures) {
    this.pages = pages;
    this.failures = failures;
  }

  @Override
  public void onSubscribe(Flow.Subscription started) {
    subscription.complete(started);
    started.request(Long.MAX_VALUE);
  }

  @Override
  public void onNext(T page) {
    pages.accept(page);
  }

  @Override
  public void onError(Throwable failure) {
    failures.accept(failure);
  }

  @Override
  public void onComplete() {}

  @Override
  public void close() {
    subscription.join().cancel();
  }
}
