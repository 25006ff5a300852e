/**
 * Operations in STRONG keyspaces. {@link io.capstan.server.coordinator.strong.StrongOperations}
 * finds the shard, turns writes into log commands, and serves reads at a log position that
 * satisfies their consistency level.
 */
@NullMarked
package io.capstan.server.coordinator.strong;

import org.jspecify.annotations.NullMarked;
