/**
 * The coordinator side of quorum replication for EVENTUAL keyspaces, and the {@link
 * io.capstan.server.eventual.quorum.Replica} interface that it calls. The state machines in {@link
 * io.capstan.server.core.quorum} make the decisions, and this package executes them. Start with
 * {@link io.capstan.server.eventual.quorum.QuorumOperations}.
 */
@NullMarked
package io.capstan.server.eventual.quorum;

import org.jspecify.annotations.NullMarked;
