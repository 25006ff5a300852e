package io.capstan.server.core.migration;

import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.OwnershipRecord.Phase;
import io.capstan.log.v1.RowCursor;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.SliceRange;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A shard's side of the migration protocol: the transition function of its {@link OwnershipRecord}.
 * Any step may be repeated, or delayed until after later attempts and migrations.
 */
public final class Ownership {
  /** The attempt of an aborted migration, which no other attempt supersedes. */
  static final long ABORTED = Long.MAX_VALUE;

  private Ownership() {}

  /** Returns the record of a shard that has taken part in no migration. */
  public static OwnershipRecord initial(SliceRange slices) {
    return OwnershipRecord.newBuilder().setServed(slices).build();
  }

  /** Returns the state after a step, or null if the step is refused. */
  public static @Nullable OwnershipRecord apply(OwnershipRecord before, MigrationStep step) {
    if (step.getMigration() < before.getMigration()) {
      return null;
    }
    OwnershipRecord state =
        step.getMigration() > before.getMigration() ? enter(before, step) : before;
    boolean isCurrent = step.getAttempt() == state.getAttempt();
    return switch (step.getKindCase()) {
      case BEGIN -> isDecided(state) ? state : begin(state, step.getResume());
      case ABORT -> isDecided(state) ? state : discard(state.toBuilder().setAttempt(ABORTED));
      case WITHDRAW -> withdraw(state);
      case THAW -> isCurrent ? state : thaw(state, step.getAttempt());
      case CHUNK -> isCurrent ? receive(state, step.getChunk()) : null;
      case FREEZE -> isCurrent ? freeze(state) : null;
      case ACTIVATE -> isCurrent ? activate(state, step.getActivate()) : null;
      case RELEASE -> state.getPhase() == Phase.PHASE_FROZEN ? discard(state.toBuilder()) : state;
      case SWEEP -> isCurrent ? state : null;
      case KIND_NOT_SET -> throw new IllegalArgumentException("unknown kind of migration step");
    };
  }

  /** Returns true if the shard is a target that has passed the commit point. */
  public static boolean isActive(OwnershipRecord state) {
    return state.getAcquired() == state.getMigration();
  }

  /**
   * Returns true if no step of the migration can change the shard's slices, and it has no other
   * rows.
   */
  public static boolean isSettled(OwnershipRecord state, long migration) {
    return state.getMigration() == migration
        && state.getPhase() == Phase.PHASE_IDLE
        && isDecided(state);
  }

  /** Returns the slices of which the shard stores all rows, although it may not serve them. */
  public static SliceRange completeSlices(OwnershipRecord state) {
    boolean justReleased =
        state.getPhase() == Phase.PHASE_DISCARDING
            && !state.hasCursor()
            && state.getAttempt() != ABORTED;
    return justReleased || state.getPhase() == Phase.PHASE_FROZEN
        ? SliceRanges.add(state.getServed(), state.getMigrating())
        : state.getServed();
  }

  /** Returns true if a sweep deletes rows in this state. */
  public static boolean isSweeping(OwnershipRecord state) {
    return state.getPhase() == Phase.PHASE_CLEARING || state.getPhase() == Phase.PHASE_DISCARDING;
  }

  /** Returns the state after a sweep that continues at {@code next}, or is complete if null. */
  public static OwnershipRecord swept(OwnershipRecord state, @Nullable RowCursor next) {
    if (next != null) {
      return state.toBuilder().setCursor(next).build();
    }
    boolean receives = state.getPhase() == Phase.PHASE_CLEARING;
    return state.toBuilder()
        .clearCursor()
        .setPhase(receives ? Phase.PHASE_RECEIVING : Phase.PHASE_IDLE)
        .build();
  }

  private static OwnershipRecord enter(OwnershipRecord state, MigrationStep step) {
    return state.toBuilder()
        .setMigration(step.getMigration())
        .setMigrating(step.getSlices())
        .clearPinned()
        .addAllPinned(step.getPinnedList())
        .clearAttempt()
        .clearChunks()
        .clearBookmark()
        .build();
  }

  private static boolean isDecided(OwnershipRecord state) {
    return isActive(state) || state.getAttempt() == ABORTED;
  }

  private static @Nullable OwnershipRecord begin(OwnershipRecord state, boolean resume) {
    if (!SliceRanges.canAdd(state.getServed(), state.getMigrating())) {
      return null;
    }
    if (resume && state.hasBookmark()) {
      return state.toBuilder().setAttempt(state.getAttempt() + 1).build();
    }
    boolean hasRows = state.getChunks() > 0 || isSweeping(state);
    return state.toBuilder()
        .setAttempt(state.getAttempt() + 1)
        .setPhase(hasRows ? Phase.PHASE_CLEARING : Phase.PHASE_RECEIVING)
        .clearChunks()
        .clearBookmark()
        .build();
  }

  private static OwnershipRecord discard(OwnershipRecord.Builder state) {
    return state.setPhase(Phase.PHASE_DISCARDING).clearBookmark().build();
  }

  private static OwnershipRecord withdraw(OwnershipRecord state) {
    return SliceRanges.contains(state.getServed(), state.getMigrating())
        ? state.toBuilder().setAttempt(ABORTED).build()
        : state;
  }

  /** Adopts a later attempt, whose existence proves that no earlier one can activate the target. */
  private static @Nullable OwnershipRecord thaw(OwnershipRecord state, long attempt) {
    if (attempt < state.getAttempt()) {
      return null;
    }
    OwnershipRecord.Builder after = state.toBuilder().setAttempt(attempt);
    return (state.getPhase() == Phase.PHASE_FROZEN ? serve(after) : after).build();
  }

  private static OwnershipRecord.Builder serve(OwnershipRecord.Builder state) {
    return state
        .setServed(SliceRanges.add(state.getServed(), state.getMigrating()))
        .setPhase(Phase.PHASE_IDLE);
  }

  private static @Nullable OwnershipRecord receive(
      OwnershipRecord state, MigrationStep.Chunk chunk) {
    if (state.getPhase() != Phase.PHASE_RECEIVING || chunk.getNumber() > state.getChunks() + 1) {
      return null;
    }
    if (chunk.getNumber() <= state.getChunks()) {
      return state;
    }
    OwnershipRecord.Builder after = state.toBuilder().setChunks(chunk.getNumber());
    return (chunk.hasBookmark() ? after.setBookmark(chunk.getBookmark()) : after.clearBookmark())
        .build();
  }

  private static @Nullable OwnershipRecord freeze(OwnershipRecord state) {
    if (!SliceRanges.canRemove(state.getServed(), state.getMigrating())) {
      return state.getPhase() == Phase.PHASE_FROZEN ? state : null;
    }
    return state.toBuilder()
        .setServed(SliceRanges.remove(state.getServed(), state.getMigrating()))
        .setPhase(Phase.PHASE_FROZEN)
        .build();
  }

  private static @Nullable OwnershipRecord activate(
      OwnershipRecord state, MigrationStep.Activate step) {
    if (state.getPhase() != Phase.PHASE_RECEIVING || step.getChunks() != state.getChunks()) {
      return isActive(state) ? state : null;
    }
    Map<Long, Long> floors = new TreeMap<>();
    Stream.concat(state.getFloorsList().stream(), step.getFloorsList().stream())
        .forEach(floor -> floors.merge(floor.getLineage(), floor.getIndex(), Math::max));
    if (step.getLiveLineagesCount() > 0) {
      floors.keySet().retainAll(step.getLiveLineagesList());
    }
    OwnershipRecord.Builder after =
        serve(state.toBuilder()).setAcquired(state.getMigration()).clearFloors().clearBookmark();
    floors.forEach(
        (lineage, index) -> after.addFloorsBuilder().setLineage(lineage).setIndex(index));
    return after.build();
  }
}
