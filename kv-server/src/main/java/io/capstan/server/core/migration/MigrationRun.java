package io.capstan.server.core.migration;

import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.v1.Migration;

/**
 * The driver's side of the migration protocol: the position of one run in the sequence of steps.
 * Immutable. A run that fails is simply abandoned, and any number of runs may overlap.
 *
 * @param attempt the attempt that the last step's outcome reported
 * @param chunks the number of chunks that the target has acknowledged
 */
public record MigrationRun(Stage stage, long attempt, long chunks) {
  /** The next action of a run. */
  public enum Stage {
    BEGIN,
    WITHDRAW,
    ABORT,
    THAW,
    SWEEP_TARGET,
    COPY,
    FREEZE,
    COPY_REST,
    ACTIVATE,
    SWITCH,
    RELEASE,
    SWEEP_SOURCE,
    FINISH,
    DONE
  }

  /** Starts a run from any version of the migration's metadata. */
  public static MigrationRun start(Migration migration) {
    Stage first = migration.getCanceled() ? Stage.WITHDRAW : Stage.BEGIN;
    return new MigrationRun(migration.getSwitched() ? Stage.RELEASE : first, 0, 0);
  }

  /** Returns the shard whose log receives this stage's step. */
  public int shard(Migration migration) {
    return switch (stage) {
      case WITHDRAW, THAW, FREEZE, RELEASE, SWEEP_SOURCE -> migration.getSource();
      default -> migration.getTarget();
    };
  }

  /** Returns this stage's step, to which the caller adds the data. */
  public MigrationStep.Builder step(Migration migration) {
    MigrationStep.Builder step =
        MigrationStep.newBuilder()
            .setMigration(migration.getId())
            .setSlices(migration.getSlices())
            .setAttempt(attempt);
    return switch (stage) {
      case BEGIN -> step.setBegin(true);
      case WITHDRAW -> step.setWithdraw(true);
      case ABORT -> step.setAbort(true);
      case THAW -> step.setThaw(true);
      case SWEEP_TARGET, SWEEP_SOURCE -> step.setSweep(MigrationStep.Sweep.getDefaultInstance());
      case COPY, COPY_REST -> step.setChunk(MigrationStep.Chunk.newBuilder().setNumber(chunks + 1));
      case FREEZE -> step.setFreeze(true);
      case ACTIVATE -> step.setActivate(MigrationStep.Activate.newBuilder().setChunks(chunks));
      case RELEASE -> step.setRelease(true);
      case SWITCH, FINISH, DONE -> throw new IllegalStateException(stage + " writes to no shard");
    };
  }

  /** Returns the run after a shard has accepted this stage's step and reached the given state. */
  public MigrationRun accepted(OwnershipRecord shard) {
    return switch (stage) {
      case BEGIN, ABORT ->
          new MigrationRun(
              Ownership.isActive(shard) ? Stage.SWITCH : Stage.THAW,
              shard.getAttempt(),
              shard.hasBookmark() ? shard.getChunks() : 0);
      case WITHDRAW -> new MigrationRun(Stage.ABORT, shard.getAttempt(), 0);
      case RELEASE -> new MigrationRun(Stage.SWEEP_SOURCE, shard.getAttempt(), 0);
      case COPY, COPY_REST -> new MigrationRun(stage, attempt, chunks + 1);
      case SWEEP_TARGET, SWEEP_SOURCE -> Ownership.isSweeping(shard) ? this : completed();
      default -> completed();
    };
  }

  /** Returns true if all that remains is to delete rows in this stage's shard. */
  public boolean onlyCleansUp() {
    boolean rollsBack = stage == Stage.ABORT || stage == Stage.SWEEP_TARGET;
    return stage == Stage.SWEEP_SOURCE || (rollsBack && attempt == Ownership.ABORTED);
  }

  /** Skips the cleanup of a shard that is about to be removed, and may be unavailable. */
  public MigrationRun withoutCleanup() {
    return new MigrationRun(Stage.FINISH, attempt, chunks);
  }

  /** Returns the run after this stage has nothing left to do. */
  public MigrationRun completed() {
    Stage next =
        switch (stage) {
          case THAW -> Stage.SWEEP_TARGET;
          case SWEEP_TARGET -> attempt == Ownership.ABORTED ? Stage.FINISH : Stage.COPY;
          case COPY -> Stage.FREEZE;
          case FREEZE -> Stage.COPY_REST;
          case COPY_REST -> Stage.ACTIVATE;
          case ACTIVATE -> Stage.SWITCH;
          case SWITCH -> Stage.RELEASE;
          case SWEEP_SOURCE -> Stage.FINISH;
          case FINISH, DONE -> Stage.DONE;
          case BEGIN, WITHDRAW, ABORT, RELEASE ->
              throw new IllegalStateException(stage + " needs an outcome");
        };
    return new MigrationRun(next, attempt, chunks);
  }
}
