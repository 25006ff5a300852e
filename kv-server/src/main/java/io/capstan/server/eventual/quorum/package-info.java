/**
 * The coordinator side of quorum replication for EVENTUAL keyspaces, and the {@link
 * io.capstan.server.eventual.quorum.Replica} interface that it calls. The state machines in {@link
 * io.capstan.server.core.quorum} make the decisions, and this package executes them. Start with
 * {@link io.capstan.server.eventual.quorum.QuorumOperations}.
 *
 * <p>The subpackages hold the local and remote replicas, hinted handoff, anti-entropy, Merkle
 * trees, tombstone GC and change feeds.
 */
@NullMarked
package io.capstan.server.eventual.quorum;

import org.jspecify.annotations.NullMarked;
