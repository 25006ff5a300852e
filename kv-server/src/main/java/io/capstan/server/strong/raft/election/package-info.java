/**
 * Additions to Ratis's elections: a precise timer, early elections when the leader's process is
 * gone, and votes during a membership change.
 */
@NullMarked
package io.capstan.server.strong.raft.election;

import org.jspecify.annotations.NullMarked;
