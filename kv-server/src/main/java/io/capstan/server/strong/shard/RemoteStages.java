package io.capstan.server.strong.shard;

import io.capstan.peer.v1.CommandStages;
import io.capstan.server.observability.stages.Breakdown;
import io.capstan.server.observability.stages.Wait;
import io.capstan.v1.StageTime;
import io.capstan.v1.StageTime.Stage;

/**
 * The wait for a command that another node executes. That node reports its own stages, so that a
 * lock wait there is not mistaken for a slow network. Thread-safe.
 */
final class RemoteStages implements Wait {
  private static final double NANOS_PER_MICRO = 1000;

  private final String node;

  // Guarded by this.
  private CommandStages reported = CommandStages.getDefaultInstance();
  private long callNanos = 1;

  RemoteStages(String node) {
    this.node = node;
  }

  /** Returns the report that the executing node sends. */
  static CommandStages report(Breakdown breakdown) {
    CommandStages.Builder report = CommandStages.newBuilder().addAllStages(breakdown.stages());
    Breakdown.Row row = breakdown.contended();
    if (row != null) {
      report.setKeyspaceIncarnation(row.keyspaceIncarnation()).setContendedKey(row.key());
    }
    return report.build();
  }

  /** Records the node's report, and the duration of the whole call. */
  synchronized void answered(CommandStages report, long nanos) {
    reported = report;
    callNanos = Math.max(1, nanos);
  }

  /** Divides any part of the call like the whole. Unreported time was spent in transit. */
  @Override
  public synchronized void explain(long fromNanos, long toNanos, Breakdown into) {
    long left = toNanos - fromNanos;
    double scale = NANOS_PER_MICRO * left / callNanos;
    for (StageTime each : reported.getStagesList()) {
      long nanos = Math.min(left, (long) (each.getMicros() * scale));
      into.add(
          each.getStage() == Stage.UNRECOGNIZED ? Stage.STAGE_REPLICATION : each.getStage(),
          nanos,
          each.getWaitedFor().isEmpty() ? node : each.getWaitedFor());
      if (each.getStage() == Stage.STAGE_LOCK_WAIT && reported.hasContendedKey()) {
        into.noteContended(
            new Breakdown.Row(reported.getKeyspaceIncarnation(), reported.getContendedKey()),
            nanos);
      }
      left -= nanos;
    }
    into.add(Stage.STAGE_REPLICATION, left, node);
  }
}
