package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.watch.Watch;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.Test;

class ReplacedSourceTest {
  private record Pending(CompletableFuture<Watch.Arrival<String>> read, boolean isReplaced)
      implements Watch.Source<String> {}

  private record Recorder(List<String> signals) implements Flow.Subscriber<String> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(String page) {
      signals.add(page);
    }

    @Override
    public void onError(Throwable failure) {
      signals.add("failed");
    }

    @Override
    public void onComplete() {
      signals.add("completed");
    }
  }

  @Test
  void theFailureOfAReplacedSourceDoesNotEndTheWatch() {
    Pending replaced = new Pending(new CompletableFuture<>(), true);
    Pending successor = new Pending(new CompletableFuture<>(), false);
    Watch.Source<String> both =
        () ->
            CompletableFuture.completedFuture(next -> {
              next.accept(replaced);
              next.accept(successor);
              return null;
            });
    List<String> signals = new ArrayList<>();
    Watch.publisher(() -> both, Runnable::run, Timers.system()).subscribe(new Recorder(signals));

    replaced
        .read()
        .completeExceptionally(CapstanException.of(Failure.REVISION_COMPACTED, "trimmed"));
    successor.read().complete(next -> "page");

    assertEquals(List.of("page"), signals);
  }
}
