package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;

/** A subscriber that asks for a page only when the test does. */
final class Watcher implements Flow.Subscriber<Changes<String, String>>, AutoCloseable {
  private final BlockingQueue<CompletableFuture<Changes<String, String>>> pages =
      new LinkedBlockingQueue<>();
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private Bookmark reached;

  /** Waits until the watch has begun. */
  Watcher(Watch<String, String> watch) {
    watch.subscribe(this);
    Changes<String, String> first = page();
    assertEquals(List.of(), first.changes());
    reached = first.next();
  }

  /** Blocks for at least {@code count} changes, formatted as {@code key=value} or {@code -key}. */
  List<String> next(int count) {
    List<String> received = new ArrayList<>();
    while (received.size() < count) {
      Changes<String, String> page = page();
      reached = page.next();
      page.changes()
          .forEach(change ->
              received.add(
                  change
                      .value()
                      .map(value -> change.key() + "=" + value)
                      .orElse("-" + change.key())));
    }
    return received;
  }

  void askForAll() {
    subscription.join().request(Long.MAX_VALUE);
  }

  Bookmark reached() {
    return reached;
  }

  private Changes<String, String> page() {
    subscription.join().request(1);
    try {
      return pages.take().get();
    } catch (ExecutionException e) {
      throw Failures.withCallerStack(Futures.unwrap(e));
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void onSubscribe(Flow.Subscription given) {
    subscription.complete(given);
  }

  @Override
  public void onNext(Changes<String, String> page) {
    pages.add(CompletableFuture.completedFuture(page));
  }

  @Override
  public void onError(Throwable failure) {
    pages.add(CompletableFuture.failedFuture(failure));
  }

  @Override
  public void onComplete() {}

  @Override
  public void close() {
    subscription.join().cancel();
  }
}
