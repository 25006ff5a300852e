package io.capstan;

import java.util.Optional;

/**
 * Told of every request, for metrics and traces; see {@link io.capstan.observe}.
 *
 * <p>Thread safety: called by many threads. It must be quick, and must not block.
 */
@FunctionalInterface
public interface RequestListener {
  /**
   * A request begins, on the thread that makes it.
   *
   * @param verb the method of the keyspace
   * @return told once when it has ended
   */
  Ending began(String verb, String keyspace);

  /** What is told of the end of one request. */
  @FunctionalInterface
  interface Ending {
    /**
     * The request has ended.
     *
     * @param failure a {@link CapstanException}, or what a codec or a function of the caller threw;
     *     empty: it was served
     */
    void ended(Optional<Throwable> failure);

    /**
     * The W3C trace context of the request's span, such as {@code 00-TRACE-SPAN-01}: what the nodes
     * do for the request is shown under it. Asked for once, before anything is sent.
     *
     * @return empty: the request is not traced, or not sampled
     */
    default Optional<String> traceparent() {
      return Optional.empty();
    }
  }
}
