/**
 * The {@code kv lab failover} command, which measures write latency when the leader is killed or
 * nodes are restarted.
 */
@NullMarked
package io.capstan.jepsen.failover;

import org.jspecify.annotations.NullMarked;
