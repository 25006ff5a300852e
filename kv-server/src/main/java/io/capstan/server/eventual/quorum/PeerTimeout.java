package io.capstan.server.eventual.quorum;

import io.capstan.runtime.Blocking;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * A timeout and a wait strategy for blocking on responses from other nodes.
 *
 * @param limit the timeout of each response
 * @param waiting the wait strategy, which blocks the thread or, in a simulation, runs other events
 * @param distant runs work that mostly waits for other regions, without queuing it
 */
public record PeerTimeout(Duration limit, Blocking waiting, Executor distant) {
  private static final Duration FOREVER = Duration.ofDays(10_000);

  /** Creates an instance that runs all work on the calling thread. */
  public PeerTimeout(Duration limit, Blocking waiting) {
    this(limit, waiting, Runnable::run);
  }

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

  /** A blocking operation that returns true if it succeeded. */
  public interface Attempt<T> {
    boolean on(T item) throws InterruptedException;
  }

  /** Attempts up to {@code width} items at a time, and returns those that succeeded, in order. */
  public <T> List<T> inParallel(List<T> items, int width, Attempt<T> attempt)
      throws InterruptedException {
    Queue<T> queue = new ConcurrentLinkedQueue<>(items);
    Set<T> succeeded = ConcurrentHashMap.newKeySet();
    CompletableFuture<?>[] workers = new CompletableFuture<?>[Math.min(width, items.size())];
    try {
      for (int i = 0; i < workers.length; i++) {
        workers[i] =
            CompletableFuture.runAsync(
                () -> drain(queue, attempt, succeeded),
                workers.length == 1 ? Runnable::run : distant);
      }
      awaitEnd(CompletableFuture.allOf(workers));
    } catch (RejectedExecutionException e) {
      throw new InterruptedException("the node is shutting down");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InterruptedException interrupted) {
        throw interrupted;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : new CompletionException(e);
    }
    return items.stream().filter(succeeded::contains).toList();
  }

  private static <T> void drain(Queue<T> queue, Attempt<T> attempt, Set<T> succeeded) {
    try {
      for (T item = queue.poll(); item != null; item = queue.poll()) {
        if (attempt.on(item)) {
          succeeded.add(item);
        }
      }
    } catch (InterruptedException e) {
      throw new CompletionException(e);
    }
  }
}
