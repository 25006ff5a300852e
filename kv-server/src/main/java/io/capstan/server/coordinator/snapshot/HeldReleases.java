package io.capstan.server.coordinator.snapshot;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.runtime.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;

/**
 * The release of held views. These can last a day, so a release that misses its node is repeated in
 * the background, for about 17 minutes. Thread-safe.
 */
final class HeldReleases {
  private static final Duration FIRST_DELAY = Duration.ofSeconds(1);
  private static final Duration LAST_DELAY = Duration.ofSeconds(512);
  private static final int REPEATING_MAX = 4096;

  private final ViewCalls calls;
  private final Semaphore repeating = new Semaphore(REPEATING_MAX);

  HeldReleases(ViewCalls calls) {
    this.calls = calls;
  }

  /** Releases a view. The stage ends with the first attempt, and never fails. */
  CompletionStage<?> release(int shard, String node, long id) {
    SnapshotCommand release =
        SnapshotCommand.newBuilder().setId(id).setNode(node).setRelease(true).build();
    return attempt(shard, release)
        .thenAccept(missed -> {
          if (missed && repeating.tryAcquire()) {
            Futures.onCompletion(
                repeat(shard, release, FIRST_DELAY), (done, failure) -> repeating.release());
          }
        });
  }

  private CompletionStage<Boolean> repeat(int shard, SnapshotCommand release, Duration delay) {
    return CompletableFuture.completedFuture(delay)
        .thenCompose(calls.timers()::delay)
        .thenCompose(due -> attempt(shard, release))
        .thenCompose(missed ->
            missed && delay.compareTo(LAST_DELAY) < 0
                ? repeat(shard, release, delay.multipliedBy(2))
                : CompletableFuture.completedFuture(missed));
  }

  /** Returns true if the release failed, and may succeed later. */
  private CompletionStage<Boolean> attempt(int shard, SnapshotCommand release) {
    return calls
        .send(shard, release, calls.ticker().nanos() + ViewCalls.RELEASE_TIMEOUT.toNanos())
        .handle((done, thrown) ->
            thrown != null && CapstanException.from(thrown).failure().retryable());
  }
}
