/**
 * Scheduling that both kinds of keyspace share: fair use of threads, disk stall detection, and the
 * throttling of background work.
 */
@NullMarked
package io.capstan.server.scheduling;

import org.jspecify.annotations.NullMarked;
