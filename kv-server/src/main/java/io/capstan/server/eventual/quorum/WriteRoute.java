package io.capstan.server.eventual.quorum;

import java.util.Set;
import java.util.function.Predicate;

/**
 * The path of one write to replicas of which some are in other regions (repair.md Q19). One thread
 * stores the rows and calls {@link #send}; the other methods are thread-safe.
 */
public interface WriteRoute {
  /** Returns a node's replica. A distant one holds its requests until {@link #send}. */
  Replica replica(String node);

  /** Sends the held requests. {@code isAwaited} tests whether a node counts toward the quorum. */
  void send(Predicate<String> isAwaited);

  /** Sends the rows directly to the selected nodes whose relay has not responded for them. */
  void bypassRelays(Predicate<String> selected);

  /** Ends the write, and returns the hint targets that cover the distant nodes that missed it. */
  Set<String> end(Set<String> missed);

  /** Returns true if a node was in another region when the write began. */
  boolean isDistant(String node);
}
