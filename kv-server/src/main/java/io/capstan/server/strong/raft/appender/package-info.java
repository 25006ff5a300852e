/** Log replication from a leader to its followers, on the transport's event loop. */
@NullMarked
package io.capstan.server.strong.raft.appender;

import org.jspecify.annotations.NullMarked;
