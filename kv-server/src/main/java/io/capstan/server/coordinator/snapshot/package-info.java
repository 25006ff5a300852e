/**
 * Snapshot reads across STRONG shards (protocols/snapshots.md R25).
 *
 * <p>{@link io.capstan.server.coordinator.snapshot.SnapshotCoordinator} takes a {@code
 * SnapshotPoint} and evaluates a {@code SnapshotQuery} on it. Each shard's side is {@link
 * io.capstan.server.coordinator.snapshot.SnapshotParticipant}.
 */
@NullMarked
package io.capstan.server.coordinator.snapshot;

import org.jspecify.annotations.NullMarked;
