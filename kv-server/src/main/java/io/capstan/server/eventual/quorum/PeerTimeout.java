package io.capstan.server.eventual.quorum;

import io.capstan.runtime.Blocking;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * A timeout and a wait strategy for blocking on responses from other nodes.
 *
 * @param limit the timeout of each response
 * @param waiting the wait strategy, which blocks the thread or, in a simulation, runs other events
 */
public record PeerTimeout(Duration limit, Blocking waiting) {
  private static final Duration FOREVER = Duration.ofDays(10_000);

  /** Returns an instance that blocks the calling thread. */
  public static PeerTimeout of(Duration limit) {
    return new PeerTimeout(limit, Blocking.THREAD);
  }

  <T> T await(CompletionStage<T> answer)
      throws ExecutionException, TimeoutException, InterruptedException {
    return waiting.await(answer.toCompletableFuture(), limit);
  }

  /**
   * Waits up to the limit for a replica's response.
   *
   * @throws ReplicaLostException if the request times out or fails
   */
  public <T> T answer(CompletionStage<T> answer) throws ReplicaLostException, InterruptedException {
    try {
      return await(answer);
    } catch (ExecutionException e) {
      throw new ReplicaLostException(e.getCause() == null ? e : e.getCause());
    } catch (TimeoutException e) {
      throw new ReplicaLostException(e);
    }
  }

  /** Waits, effectively without a timeout, for work that enforces its own timeouts. */
  public <T> T awaitEnd(CompletionStage<T> work) throws ExecutionException, InterruptedException {
    try {
      return waiting.await(work.toCompletableFuture(), FOREVER);
    } catch (TimeoutException e) {
      throw new ExecutionException(e);
    }
  }

  public void pause(Duration time) throws InterruptedException {
    try {
      waiting.await(new CompletableFuture<Void>(), time);
    } catch (ExecutionException | TimeoutException expected) {
      // The future never completes, so the wait always times out.
    }
  }
}
