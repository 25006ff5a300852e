package io.capstan.runtime;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A wait strategy, which blocks the thread or, in a simulation, runs other events. */
public interface Blocking {
  /** Blocks the calling thread. */
  Blocking THREAD =
      new Blocking() {
        @Override
        public <T> T await(CompletableFuture<T> future, Duration limit)
            throws ExecutionException, TimeoutException, InterruptedException {
          return future.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        }
      };

  /** Waits up to {@code limit} for the future and returns its result. */
  <T> T await(CompletableFuture<T> future, Duration limit)
      throws ExecutionException, TimeoutException, InterruptedException;
}
