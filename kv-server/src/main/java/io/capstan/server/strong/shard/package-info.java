/**
 * This node's replicas of STRONG shards: opening them, writing administrative and housekeeping
 * commands, installing snapshots, purging their logs and checking them for divergence.
 */
@NullMarked
package io.capstan.server.strong.shard;

import org.jspecify.annotations.NullMarked;
