/**
 * This node's replica of EVENTUAL keyspaces: the single writer, the readers and their decorators.
 * Start with {@code LocalReplica}.
 */
@NullMarked
package io.capstan.server.replication.quorum.replica;

import org.jspecify.annotations.NullMarked;
