/**
 * Raft groups, implemented with Apache Ratis. No other package imports Ratis.
 *
 * <p>{@link io.capstan.server.replication.ratis.host.RaftHost} runs the groups of one node, and
 * {@link io.capstan.server.replication.ratis.RaftGroup} is a handle to one of them. Ratis's own
 * reads, retries and snapshots are not used.
 */
@NullMarked
package io.capstan.server.replication.ratis;

import org.jspecify.annotations.NullMarked;
