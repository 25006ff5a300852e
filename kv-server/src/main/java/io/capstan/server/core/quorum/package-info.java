/**
 * The quorum logic of EVENTUAL keyspaces: conflict resolution, quorum sizes and the coordinator's
 * state machines (DeCandia et al., <em>Dynamo</em>, 2007, section 4.5). It uses no I/O, clocks,
 * threads or randomness; actions are returned to the caller as effects. Start with {@link
 * io.capstan.server.core.quorum.QuorumWrite} and {@link io.capstan.server.core.quorum.QuorumRead}.
 */
@NullMarked
package io.capstan.server.core.quorum;

import org.jspecify.annotations.NullMarked;
