package io.capstan.server.strong.raft;

import io.capstan.server.log.LogPosition;
import org.jspecify.annotations.Nullable;

/**
 * The status of a local Raft replica.
 *
 * @param leaderNodeId the leader's node, or empty if unknown
 * @param leader whether this replica is the leader
 * @param ready whether it is the leader and has applied an entry of its own term, and so can serve
 * @param committed the commit index, or -1 if none
 * @param failure why the replica stopped, or null if it is running
 * @param logBytes the size of its log on disk
 */
public record GroupStatus(
    long lineage,
    String leaderNodeId,
    boolean leader,
    boolean ready,
    long term,
    long committed,
    LogPosition applied,
    @Nullable String failure,
    long logBytes) {}
