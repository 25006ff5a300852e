/**
 * This node's replica of EVENTUAL keyspaces: the single writer, the readers and their decorators.
 * Start with {@code LocalReplica}.
 */
@NullMarked
package io.capstan.server.eventual.replica;

import org.jspecify.annotations.NullMarked;
