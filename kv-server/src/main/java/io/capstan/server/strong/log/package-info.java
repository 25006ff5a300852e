/** The settings of Raft groups, and the clock, disk and events that a node gives its replicas. */
@NullMarked
package io.capstan.server.strong.log;

import org.jspecify.annotations.NullMarked;
