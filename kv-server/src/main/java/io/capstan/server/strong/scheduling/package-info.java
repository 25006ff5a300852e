/**
 * The executors, timeouts and admission of replication rounds that a node's shards share, so that
 * threads and wake-ups grow with the load rather than with the number of shards.
 */
@NullMarked
package io.capstan.server.strong.scheduling;

import org.jspecify.annotations.NullMarked;
