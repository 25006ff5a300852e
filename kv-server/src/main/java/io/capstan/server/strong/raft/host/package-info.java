/**
 * The Ratis server that hosts all Raft groups of a node: it opens them, reopens them after failures
 * and purges their logs. Start with {@code RaftHost}.
 */
@NullMarked
package io.capstan.server.strong.raft.host;

import org.jspecify.annotations.NullMarked;
