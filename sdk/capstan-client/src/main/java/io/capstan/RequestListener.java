package io.capstan;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * An observer of every request, for metrics and tracing. See {@link io.capstan.observe} for
 * implementations.
 *
 * <p>Thread safety: called concurrently. A request ends on the thread that is blocked on it, or
 * else on the {@linkplain Capstan.Builder#callbacks callback executor}.
 */
@FunctionalInterface
public interface RequestListener {
  /**
   * Called on the requesting thread when a request starts.
   *
   * @param verb the name of the keyspace method, or {@code transact}
   * @param keyspace the name of the keyspace, which is empty for {@code transact}
   * @return a callback that is notified once, when the request completes
   */
  Ending began(String verb, String keyspace);

  /** Called for each near cache when the client is built. */
  default void nearCacheCreated(NearCache cache) {}

  /**
   * Called when an instance of a {@link NamedConsumer} starts.
   *
   * @param lag supplies {@link ConsumerHandle#lag} on any thread
   * @return a callback that runs once, when the instance has ended
   */
  default Runnable consumerStarted(String keyspace, String consumer, Supplier<Duration> lag) {
    return () -> {};
  }

  /** The completion callback of one request. */
  @FunctionalInterface
  interface Ending {
    /**
     * Called when the request completes.
     *
     * @param failure a {@link CapstanException} or an exception from a codec or application
     *     callback; empty on success
     */
    void ended(Optional<Throwable> failure);

    /**
     * Called before {@link #ended} if the request completed but some of its puts or deletes were
     * {@linkplain Version#superseded discarded}.
     *
     * @param writes the number of discarded writes, at least 1
     */
    default void superseded(long writes) {}

    /**
     * Returns the W3C trace context of the request's span, such as {@code 00-TRACE-SPAN-01}, which
     * becomes the parent of the nodes' spans. Called once, before anything is sent.
     *
     * @return the trace context, or empty if the request is not traced or not sampled
     */
    default Optional<String> traceparent() {
      return Optional.empty();
    }
  }
}
