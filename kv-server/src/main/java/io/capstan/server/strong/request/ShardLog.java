package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.v1.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The request-facing interface of a shard's log: writes, and read points at each consistency level.
 * Thread-safe; never blocks.
 */
public interface ShardLog {
  /** A session floor that forces a STRONG read. */
  long FLOOR_READ_STRONG = Long.MAX_VALUE;

  /**
   * Writes one command through the log.
   *
   * @return the result; fails with NOT_LEADER, OVERLOADED, UNAVAILABLE or REPLICA_FAILED if the
   *     write definitely had no effect, and with OUTCOME_UNKNOWN otherwise
   */
  CompletionStage<CommandResult> write(Command command, long deadlineNanos);

  /**
   * Obtains permission to read this replica's rows at a consistency level.
   *
   * @param asked the consistency level; must not be unspecified
   * @param floorIndex for SESSION, the highest index the session has seen, 0 for none, or {@link
   *     #FLOOR_READ_STRONG}
   * @param boundMillis for BOUNDED, the maximum staleness
   * @param keyspace the incarnation of the keyspace whose share of the queues the read counts
   *     against, or {@link QueueLimit#NO_KEYSPACE}
   * @return the read point; failures are always definite: NOT_LEADER, UNAVAILABLE, OVERLOADED,
   *     NOT_CAUGHT_UP, BOUND_NOT_MET or REPLICA_FAILED
   */
  CompletionStage<ReadPoint> readPoint(
      Level asked, long floorIndex, long boundMillis, long deadlineNanos, int keyspace);

  /**
   * Obtains a STRONG read point at any replica. A follower checks with its leader (reads.md R31),
   * and fails with NOT_LEADER if it cannot serve the read promptly.
   */
  default CompletionStage<ReadPoint> followerReadPoint(long deadlineNanos, int keyspace) {
    return readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos, keyspace);
  }

  /** Returns the refusal that sends a read from this follower on to the leader. */
  default CapstanException redirect(String reason) {
    return CapstanException.of(Failure.NOT_LEADER, reason);
  }

  /** Keeps this replica's staleness bound current for the next few seconds. */
  default void requestFreshness() {}

  /**
   * Requests a current staleness bound for the receipt of a following read. Waits briefly for a
   * probe if the replica has been idle.
   *
   * @return the time waited, in microseconds; never fails
   */
  default CompletionStage<Long> refreshStalenessBound(long deadlineNanos) {
    return CompletableFuture.completedFuture(0L);
  }

  /**
   * Advances shard time to the leader's clock, so that rows due by then expire (state-machine.md
   * R9). Piggybacks on the next entry if there is one.
   *
   * @param keyspace as for {@link #readPoint}
   * @return a read point after the tick; failures are always definite, and NOT_CAUGHT_UP if this
   *     replica is not the leader
   */
  CompletionStage<ReadPoint> tick(long deadlineNanos, int keyspace);

  /** Returns {@link RaftGroup#visibleIndex}, which a session must record after a read here. */
  long visibleIndex();

  /**
   * Returns an index up to which session floors need no wait. It may be lower than the true one.
   */
  default long appliedIndex() {
    return 0;
  }

  /** Returns the explanation of the time that a {@link #write} or {@link #tick} has taken. */
  default Wait writeWait() {
    return Wait.QUEUE;
  }

  /**
   * Returns the wait for a read point that has just been requested.
   *
   * @param floorIndex as for {@link #readPoint}
   */
  default Wait readWait(long floorIndex) {
    return Wait.QUEUE;
  }
}
