package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.log.LogPosition;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.strong.log.EntryLog;
import io.capstan.server.strong.scheduling.QueueLimit;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A local replica of a replicated log, as a shard's requests use it. Thread-safe. */
public interface GroupReplica extends EntryLog {
  /** Returns the group's id in the cluster. */
  long lineage();

  String nodeId();

  String peerId();

  long term();

  boolean running();

  /** Returns true if this replica is the leader and is ready to serve. */
  boolean leads();

  /** Returns true if this replica is the leader in exactly the given term. */
  boolean leads(long term);

  /** Returns the node id of the known leader, or an empty string. */
  String leaderNodeId();

  /**
   * Returns this leader's state, read in the order required by reads.md R1.
   *
   * @throws CapstanException the {@link #refusal}, or UNAVAILABLE if the term changes during the
   *     call
   */
  Leadership leadership();

  /** Returns the reason why this replica cannot serve as the leader, or null if it can. */
  @Nullable CapstanException refusal();

  /** Returns the reason why this replica cannot serve local reads, or null if it is running. */
  @Nullable CapstanException stopped();

  /** Returns an error that sends the caller elsewhere if this replica stands aside, or null. */
  @Nullable CapstanException stallError(Failure failure);

  /** Returns the applied position. Rows read after this call reflect at least this position. */
  LogPosition applied();

  /**
   * Returns the highest index whose effects a completed read may have observed, for use as a
   * session's floor. It is ahead of {@link #applied} while an entry is being applied.
   */
  long visibleIndex();

  /**
   * Waits asynchronously until this replica has applied the entry at {@code index}.
   *
   * @param keyspace the keyspace whose share of the limit on waiters the wait counts against
   * @return the applied position; fails with NOT_CAUGHT_UP at the deadline, with OVERLOADED, or
   *     with REPLICA_FAILED or UNAVAILABLE if the replica stops
   */
  CompletionStage<LogPosition> awaitApplied(long index, long deadlineNanos, int keyspace);

  /** Waits for the entry on behalf of the node itself, or of several keyspaces. */
  default CompletionStage<LogPosition> awaitApplied(long index, long deadlineNanos) {
    return awaitApplied(index, deadlineNanos, QueueLimit.NO_KEYSPACE);
  }

  /**
   * Assumes that the commands now in the log may have been applied before the restart. Until they
   * are reapplied, {@link #catchUpError} returns an error and {@link #awaitApplied} waits.
   */
  void regainLog();

  /** Returns true if the replica has not failed, and has applied nearly all committed entries. */
  default boolean keepsUp(long unappliedMax) {
    GroupStatus status = status();
    return status.failure() == null
        && status.committed() - status.applied().index() <= unappliedMax;
  }

  /** See {@link AppliedIndex#catchUpError}. */
  @Nullable CapstanException catchUpError();

  Readers readers();

  /** Notifies a follower's node of a commit promptly, because a read there waits for it. */
  default void expediteCommit(String nodeId, long index) {}

  /** Returns the last index that this replica has and knows to be committed. */
  default long committedIndex() {
    return applied().index();
  }

  /** Returns the explanation of the time that writes have waited for this replica's log. */
  default Wait progress() {
    return Wait.QUEUE;
  }

  /** Returns the replica's status for operators. Reads the log size from disk. */
  GroupStatus status();
}
