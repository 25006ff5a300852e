/**
 * This node's replicas of STRONG shards: opening them, installing snapshots, purging their logs and
 * checking them for divergence.
 */
@NullMarked
package io.capstan.server.strong;

import org.jspecify.annotations.NullMarked;
