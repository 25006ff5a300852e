/** Scheduling that both kinds of keyspace share: fair use of threads, and disk stall detection. */
@NullMarked
package io.capstan.server.node.scheduling;

import org.jspecify.annotations.NullMarked;
