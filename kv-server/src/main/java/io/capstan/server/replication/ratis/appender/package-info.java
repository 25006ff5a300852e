/** Log replication from a leader to its followers, on the transport's event loop. */
@NullMarked
package io.capstan.server.replication.ratis.appender;

import org.jspecify.annotations.NullMarked;
