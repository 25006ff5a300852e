/**
 * Quorum replication for EVENTUAL keyspaces: this node's slice replicas, the quorum coordinator,
 * hinted handoff, anti-entropy and tombstone GC. The state machines in {@link
 * io.capstan.server.core.quorum} make the decisions, and this package executes them. Start with
 * {@link io.capstan.server.replication.quorum.QuorumOperations}.
 */
@NullMarked
package io.capstan.server.replication.quorum;

import org.jspecify.annotations.NullMarked;
