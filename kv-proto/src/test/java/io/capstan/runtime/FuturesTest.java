package io.capstan.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FuturesTest {
  private final RuntimeException bug = new IllegalStateException("bug");
  private final List<Throwable> reported = new ArrayList<>();

  @BeforeEach
  void recordReports() {
    Thread.currentThread().setUncaughtExceptionHandler((thread, e) -> reported.add(e));
  }

  @AfterEach
  void stopRecording() {
    Thread.currentThread().setUncaughtExceptionHandler(null);
  }

  @Test
  void aCallbackReceivesTheOutcomeAndNothingIsReported() {
    List<Object> seen = new ArrayList<>();
    Futures.onCompletion(CompletableFuture.completedFuture(1), (value, failure) -> seen.add(value));
    Futures.onCompletion(
        CompletableFuture.failedFuture(bug), (value, failure) -> seen.add(String.valueOf(failure)));

    assertEquals(List.of(1, bug.toString()), seen);
    assertEquals(List.of(), reported);
  }

  @Test
  void theExceptionOfACallbackIsReportedEvenIfTheStageFailed() {
    Futures.onCompletion(
        CompletableFuture.failedFuture(new TimeoutException()),
        (value, failure) -> {
          throw bug;
        });

    assertEquals(List.of(bug), reported);
  }

  @Test
  void theFailureOfAChainIsReportedUnlessItWasCanceled() {
    var failing = new CompletableFuture<String>();
    var canceled = new CompletableFuture<String>();
    Futures.reportFailure(failing.thenApply(String::length));
    Futures.reportFailure(canceled.thenApply(String::length));

    failing.completeExceptionally(bug);
    canceled.cancel(false);

    assertEquals(List.of(bug), reported);
  }

  @Test
  void unwrapRemovesOnlyTheWrappersOfFutures() {
    var cause = new IllegalArgumentException(bug);
    var empty = new CompletionException("no cause", null);

    assertSame(cause, Futures.unwrap(new ExecutionException(new CompletionException(cause))));
    assertSame(empty, Futures.unwrap(empty));
  }
}
