package io.capstan.server.core;

import io.capstan.error.Failure;
import java.util.Set;

/**
 * The state of a request after its failed attempts, which decides whether a node retries the
 * request, refuses it, or reports an unknown outcome. Callers choose the nodes, pauses and time
 * limits. Immutable.
 *
 * <p>Two rules hold under every policy (writes.md R7). A write that may have taken effect is sent
 * again only if it is repeatable. Its outcome stays unknown unless a later attempt returns the
 * error that the shard recorded for it.
 */
public enum Attempts {
  READ,
  /** A write that a second attempt could apply twice, and that has had no effect so far. */
  WRITE,
  /** A deduplicated or idempotent write that has had no effect so far. */
  REPEATABLE_WRITE,
  WRITE_IN_DOUBT,
  REPEATABLE_WRITE_IN_DOUBT;

  /** The refusals that another node, or the same node after an election, may not repeat. */
  private static final Set<Failure> TRY_ELSEWHERE =
      Set.of(
          Failure.NOT_LEADER,
          Failure.NOT_A_REPLICA,
          Failure.EPOCH_STALE,
          Failure.UNAVAILABLE,
          Failure.NOT_CAUGHT_UP,
          Failure.BOUND_NOT_MET,
          Failure.REPLICA_FAILED);

  /** The failures that a caller considers worth a retry. */
  public enum Policy {
    /** Finds a node that can serve a client's request, and leaves overload to the client. */
    ROUTING,
    /**
     * Retries after routing failures and overload, because an overdue attempt keeps the request
     * open anyway.
     */
    HEDGED_ROUTING,
    /** Retries an internal command after anything but a final refusal. */
    SHARD_COMMAND,
    /**
     * Runs on top of routing, for clients that do not retry: waits out overload, replaces an
     * expired session, and resolves a write in doubt.
     */
    BACKOFF,
    /** Backs off, and waits for a leader that has not yet learned that the upgrade is finished. */
    BACKOFF_AFTER_UPGRADE
  }

  /** The next step of a request. */
  public enum Decision {
    RETRY,
    /** The request fails, and none of its failed attempts had an effect. */
    REFUSED,
    /** The request fails, but may have taken effect. */
    UNKNOWN
  }

  /** Returns the state before the first attempt. A read is always repeatable. */
  public static Attempts of(boolean write, boolean repeatable) {
    if (!write) {
      return READ;
    }
    return repeatable ? REPEATABLE_WRITE : WRITE;
  }

  /** Returns the state after one more failed attempt. */
  public Attempts after(Failure failure) {
    return switch (this) {
      case READ, WRITE_IN_DOUBT -> this;
      case WRITE -> failure.definite() ? this : WRITE_IN_DOUBT;
      case REPEATABLE_WRITE -> failure.definite() ? this : REPEATABLE_WRITE_IN_DOUBT;
      case REPEATABLE_WRITE_IN_DOUBT -> failure.recorded() ? REPEATABLE_WRITE : this;
    };
  }

  /** Returns the step after the latest failure, whether or not this state includes it yet. */
  public Decision decide(Policy policy, Failure latest) {
    Attempts all = after(latest);
    if (all != WRITE_IN_DOUBT && all.isWorthRetrying(policy, latest)) {
      return Decision.RETRY;
    }
    return all.mayHaveHappened() ? Decision.UNKNOWN : Decision.REFUSED;
  }

  /** Returns true if a caller that stops now must report an unknown outcome. */
  public boolean mayHaveHappened() {
    return this == WRITE_IN_DOUBT || this == REPEATABLE_WRITE_IN_DOUBT;
  }

  /** Returns true if attempts that are still open cannot change the outcome after this failure. */
  public boolean isSettledBy(Failure failure) {
    return failure.recorded() || (this == READ && !failure.mayPass());
  }

  private boolean isWorthRetrying(Policy policy, Failure failure) {
    return switch (policy) {
      case ROUTING -> failure == Failure.OUTCOME_UNKNOWN || TRY_ELSEWHERE.contains(failure);
      case HEDGED_ROUTING ->
          failure == Failure.OVERLOADED || isWorthRetrying(Policy.ROUTING, failure);
      case SHARD_COMMAND -> failure.retryable() || !failure.definite();
      case BACKOFF ->
          failure == Failure.OVERLOADED
              || failure == Failure.SESSION_EXPIRED
              || (mayHaveHappened() && failure.retryable());
      case BACKOFF_AFTER_UPGRADE ->
          failure == Failure.VERSION_UNSUPPORTED || isWorthRetrying(Policy.BACKOFF, failure);
    };
  }
}
