package io.capstan.server.strong.raft.storage;

import io.capstan.server.log.LogAppliers;
import io.capstan.server.log.LogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** The replacement of a closed group's rows with a snapshot from another node. */
public final class SnapshotInstall {
  private SnapshotInstall() {}

  /** Installs the staged snapshot. Returns false if none is staged or it is too old. */
  public static boolean run(LogAppliers appliers, long lineage, Path log) throws IOException {
    Optional<LogPosition> snapshot = appliers.copy(lineage);
    if (snapshot.isEmpty()) {
      return false;
    }
    LogSegments segments = LogSegments.in(log);
    boolean continues = segments.canContinueFrom(snapshot.get());
    // check first, so a corrupt log fails before the rows are replaced
    boolean logContainsSnapshot = continues && segments.has(snapshot.get());
    boolean used =
        continues
            && (!logContainsSnapshot || canReplay(appliers, lineage, segments, snapshot.get()));
    if (used) {
      segments.tail().recordLoss(LogPosition.NOTHING); // a reset would remove the evidence
      appliers.installSnapshot(lineage);
      if (!logContainsSnapshot) {
        segments.resetTo(snapshot.get());
      }
    }
    appliers.removeSnapshot(lineage);
    return used;
  }

  private static boolean canReplay(
      LogAppliers appliers, long lineage, LogSegments segments, LogPosition snapshot)
      throws IOException {
    AtomicBoolean all = new AtomicBoolean(true);
    segments.forEachAfter(
        snapshot,
        entry -> {
          if (!appliers.canReplay(
              lineage, entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer())) {
            all.set(false);
          }
        });
    return all.get();
  }
}
