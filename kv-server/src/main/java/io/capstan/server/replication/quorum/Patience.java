package io.capstan.server.replication.quorum;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * How a thread waits for other nodes' answers.
 *
 * @param limit for each answer
 * @param waiting blocks the thread; a simulation goes on with other events instead
 */
public record Patience(Duration limit, Waiting waiting) {
  private static final Duration EVER = Duration.ofDays(10_000);

  /** Blocks the calling thread until a future is done. */
  public interface Waiting {
    /** What the future ends with, if it does within the limit. */
    <T> T await(CompletableFuture<T> future, Duration limit)
        throws ExecutionException, TimeoutException, InterruptedException;
  }

  /** As threads do. */
  public static final Waiting BLOCKING =
      new Waiting() {
        @Override
        public <T> T await(CompletableFuture<T> future, Duration limit)
            throws ExecutionException, TimeoutException, InterruptedException {
          return future.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        }
      };

  /** Of a real thread. */
  public static Patience of(Duration limit) {
    return new Patience(limit, BLOCKING);
  }

  /** An answer, if it comes in time. */
  <T> T await(CompletionStage<T> answer)
      throws ExecutionException, TimeoutException, InterruptedException {
    return waiting.await(answer.toCompletableFuture(), limit);
  }

  /**
   * The answer of a replica.
   *
   * @throws ReplicaLostException when there is none in time, or it is a refusal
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

  /** The end of work that has limits of its own. */
  public <T> T awaitEnd(CompletionStage<T> work) throws ExecutionException, InterruptedException {
    try {
      return waiting.await(work.toCompletableFuture(), EVER);
    } catch (TimeoutException e) {
      throw new ExecutionException(e);
    }
  }

  /** Lets some time pass. */
  void pause(Duration time) throws InterruptedException {
    try {
      waiting.await(new CompletableFuture<Void>(), time);
    } catch (ExecutionException | TimeoutException expected) {
      // Nothing completes the future.
    }
  }
}
