package io.capstan.server.coordinator.transaction;

import io.capstan.log.v1.AttemptId;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The attempts that this node is coordinating, which recovery must not abort for being slow. One
 * without a commit record stays listed while its intents are discarded, because an inquiry about it
 * would also abort all older attempts. Safety does not depend on this set. Thread-safe.
 */
public final class RunningAttempts {
  private final Set<AttemptId> attempts = ConcurrentHashMap.newKeySet();

  void add(AttemptId attempt) {
    attempts.add(attempt);
  }

  void remove(AttemptId attempt) {
    attempts.remove(attempt);
  }

  boolean contains(AttemptId attempt) {
    return attempts.contains(attempt);
  }
}
