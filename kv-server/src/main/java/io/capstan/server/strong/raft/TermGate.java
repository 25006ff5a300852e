package io.capstan.server.strong.raft;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * The gate that lets an event loop take a division's lock. Ratis holds that lock while it syncs a
 * term or a vote, and a monitor cannot be tried. So every thread that can cause such a sync first
 * calls {@link #announce}: for a peer's request, a follower's higher term, or the replica's own
 * campaign. A step that sees a stable role inside the gate cannot be overtaken by them.
 * Thread-safe.
 */
public final class TermGate {
  private final ReentrantLock lock = new ReentrantLock();

  // Guarded by lock.
  private long announcedTerm;

  /** Waits for a running step, and refuses further ones until the replica has reached the term. */
  public void announce(long term) {
    lock.lock();
    try {
      announcedTerm = Math.max(announcedTerm, term);
    } finally {
      lock.unlock();
    }
  }

  /** Returns the result of a step, or false if the gate is busy or the term is about to end. */
  public boolean tryRun(long currentTerm, BooleanSupplier step) {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      return announcedTerm <= currentTerm && step.getAsBoolean();
    } finally {
      lock.unlock();
    }
  }
}
