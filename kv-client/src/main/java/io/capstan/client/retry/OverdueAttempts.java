package io.capstan.client.retry;

import io.capstan.client.transport.Exchange;
import io.capstan.v1.Node;
import io.capstan.v1.ResponseFrame;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The attempts of one call that have outlasted their hedge delay. They stay open, so that a late
 * response counts. Immutable.
 */
record OverdueAttempts(List<Attempt> all) {
  static final OverdueAttempts NONE = new OverdueAttempts(List.of());

  /**
   * A detached exchange.
   *
   * @param answer fails if the stream breaks
   */
  record Attempt(
      Node node, Exchange exchange, long sentNanos, CompletableFuture<ResponseFrame.Item> answer) {
    boolean hasSucceeded() {
      return answer.isDone()
          && !answer.isCompletedExceptionally()
          && !answer.join().getOutcome().hasError();
    }
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  OverdueAttempts with(Attempt added) {
    return new OverdueAttempts(Stream.concat(all.stream(), Stream.of(added)).toList());
  }

  OverdueAttempts without(Attempt removed) {
    return new OverdueAttempts(all.stream().filter(attempt -> !attempt.equals(removed)).toList());
  }

  boolean anySucceeded() {
    return !isEmpty() && all.stream().anyMatch(Attempt::hasSucceeded);
  }

  /** Returns an attempt that has ended, preferably a successful one. */
  Optional<Attempt> ended() {
    return isEmpty()
        ? Optional.empty()
        : all.stream()
            .filter(attempt -> attempt.answer().isDone())
            .reduce((first, next) -> first.hasSucceeded() ? first : next);
  }

  boolean isHeldBy(Node node) {
    return !isEmpty()
        && all.stream().anyMatch(attempt -> attempt.node().getId().equals(node.getId()));
  }

  void cancel() {
    if (!isEmpty()) {
      all.forEach(attempt -> attempt.exchange().cancel());
    }
  }
}
