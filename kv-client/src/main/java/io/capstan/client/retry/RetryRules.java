package io.capstan.client.retry;

import io.capstan.error.Failure;

/** The retry policy: a pure mapping from an error code to the next action. */
final class RetryRules {
  private RetryRules() {}

  /** The next action, provided that the deadline has not passed. */
  enum Next {
    /** Report the failure to the caller. */
    FAIL,
    /** Try the node that the rejection suggests, or proceed as for ELSEWHERE if there is none. */
    HINTED,
    /** Try a replica not yet tried in this round, or else back off and start a new round. */
    ELSEWHERE,
    /** Back off, then retry. */
    LATER,
    /** Refresh the cluster view, then retry. */
    REFRESH,
    /** Retry as a transaction if the attempt was restricted to one shard, or else fail. */
    CROSS_SHARD,
    /** Retry with a request id from a new session. The shard never applied the old id. */
    NEW_SESSION
  }

  /**
   * Returns the action to take after {@code failure}.
   *
   * @param mayHaveHappened whether this or an earlier attempt of the write may have been applied
   */
  static Next after(Failure failure, boolean mayHaveHappened) {
    return switch (failure) {
      case NOT_LEADER, NOT_A_REPLICA -> Next.HINTED;
      case EPOCH_STALE -> Next.REFRESH;
      // The node or this client may have a stale list of keyspaces.
      case KEYSPACE_UNKNOWN, KEYSPACE_GONE -> Next.REFRESH;
      // The node may not know a new token yet.
      case UNAUTHENTICATED -> Next.REFRESH;
      case CROSS_SHARD -> Next.CROSS_SHARD;
      case OVERLOADED -> Next.LATER;
      // With a new request id, the write could be applied twice.
      case SESSION_EXPIRED -> mayHaveHappened ? Next.FAIL : Next.NEW_SESSION;
      // Only the attempt timed out, not the call.
      case DEADLINE_EXCEEDED -> Next.ELSEWHERE;
      default -> failure.retryable() ? Next.ELSEWHERE : Next.FAIL;
    };
  }
}
