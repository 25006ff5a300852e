/**
 * One Raft group, implemented with Apache Ratis: its state machine, log appends, voter changes and
 * leadership transfer. {@link io.capstan.server.strong.raft.RaftGroup} is the handle to a group.
 * Ratis's own reads, retries and snapshots are not used.
 *
 * <p>The subpackages hold the server that runs all groups of a node ({@code host}), the log files
 * ({@code storage}), the network ({@code transport}) and elections ({@code election}). Only this
 * package and its subpackages import Ratis.
 */
@NullMarked
package io.capstan.server.strong.raft;

import org.jspecify.annotations.NullMarked;
