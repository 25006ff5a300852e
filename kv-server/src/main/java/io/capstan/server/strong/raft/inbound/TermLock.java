package io.capstan.server.strong.raft.inbound;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * A fair lock that runs steps of the same term concurrently, and steps of different terms
 * sequentially in arrival order. Thread-safe.
 */
final class TermLock {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  // The fields below are guarded by lock.
  private long arrived;
  private long admitted;
  private long term;
  private int running;

  /** Runs a step once every earlier step has finished or is running in the same term. */
  <T> T run(long stepTerm, Supplier<T> step) {
    enter(stepTerm);
    try {
      return step.get();
    } finally {
      leave();
    }
  }

  private void enter(long stepTerm) {
    lock.lock();
    try {
      long place = arrived++;
      while (place != admitted || (running > 0 && term != stepTerm)) {
        changed.awaitUninterruptibly();
      }
      admitted++;
      running++;
      term = stepTerm;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void leave() {
    lock.lock();
    try {
      running--;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
