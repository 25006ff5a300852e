package io.capstan.server.strong.request;

import java.util.List;
import java.util.OptionalLong;

/**
 * Permission to read this replica's rows, with the guarantees that the response may claim.
 *
 * <p>The rows reflect the log at least up to {@link #index}. They may be newer, so a session must
 * record {@link StrongShard#visibleIndex} after the read.
 *
 * @param index the minimum log index that the rows reflect
 * @param term the replica's Raft term
 * @param byLeader whether this replica was the leader
 * @param replicas the ids of the nodes that confirmed the read, including this node
 * @param stalenessBoundMillis the maximum staleness of the rows, or empty if unknown
 * @param waitedMicros how long the request waited for the read point
 */
public record ReadPoint(
    long index,
    long term,
    boolean byLeader,
    List<String> replicas,
    Path path,
    OptionalLong stalenessBoundMillis,
    long waitedMicros) {

  public ReadPoint {
    replicas = List.copyOf(replicas);
  }

  public ReadPoint withWaitedMicros(long micros) {
    return new ReadPoint(index, term, byLeader, replicas, path, stalenessBoundMillis, micros);
  }

  public ReadPoint withoutBound() {
    return new ReadPoint(index, term, byLeader, replicas, path, OptionalLong.empty(), waitedMicros);
  }

  public enum Path {
    /** A majority confirmed the leader's term. */
    TERM_CHECK,
    /** An entry appended after the read arrived has been applied. */
    LOG,
    /** No other replica was contacted. */
    LOCAL
  }
}
