package io.capstan.server.strong.raft.storage;

import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.SyncMark;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The end of a closed group's log, and the decision whether anything that is missing there may have
 * been acknowledged (raft-log.md R5).
 *
 * @param segment the open segment, if there is one
 * @param next the index after the last valid entry
 * @param mark the index after the last entry that is known to have been synced. Releases up to 4
 *     did not record it
 */
record LogTail(Path log, @Nullable SegmentTail segment, long next, OptionalLong mark) {
  private static final Logger LOG = LoggerFactory.getLogger(LogTail.class);

  static LogTail of(Path log, @Nullable SegmentTail segment, long next) throws IOException {
    return new LogTail(log, segment, next, SyncMark.read(log));
  }

  /** Returns true if the log's own files show that it may have lost an entry beyond its end. */
  boolean mayHaveLost(long index) throws IOException {
    return index < mark.orElse(0) || isUnexplained() || LossMarker.of(log).read().isPresent();
  }

  /** Returns true if the tail is invalid, and cannot be shown to be an interrupted write. */
  private boolean isUnexplained() {
    return segment != null
        && segment.isInvalid()
        && !(segment.isTorn() && (mark.isPresent() || segment.nextRecord() < 0));
  }

  /**
   * Returns why the log must not be opened, or null if {@link #repair} makes it usable.
   *
   * @param rowsDurable whether the log may be discarded up to the applied position
   */
  @Nullable String defect(LogPosition applied, boolean rowsDurable) throws IOException {
    boolean lostSynced = next <= syncedIndex(applied);
    String inner = innerDefect(applied);
    if (inner != null) {
      return inner;
    }
    boolean alone = VotersFile.namesOneVoter(log);
    boolean tailLost =
        (segment != null && segment.isInvalid()) || LossMarker.of(log).read().isPresent();
    if (next <= applied.index() && (alone || !tailLost || !rowsDurable)) {
      return "it ends before entry " + next + ", but the rows are at entry " + applied.index();
    }
    return alone && (lostSynced || (mark.isEmpty() && isUnexplained()))
        ? "its entry " + next + " is missing or fails its checksum, and no other replica has it"
        : null;
  }

  /** Describes a synced record that is corrupt and not the last one, or returns null. */
  @Nullable String innerDefect(LogPosition applied) {
    return segment != null && next <= syncedIndex(applied) && segment.nextRecord() >= 0
        ? "the record at byte %d of its last segment is corrupt, but a valid record follows"
            .formatted(segment.offset())
        : null;
  }

  /** Durably records a loss, unless the files show that there was none. */
  void recordLoss(LogPosition applied) throws IOException {
    long synced = syncedIndex(applied);
    if (next <= synced || isUnexplained()) {
      // An interrupted truncation leaves whole records, and no replica need have the removed ones.
      boolean mayBeTruncated = segment == null || segment.isWhole();
      LossMarker.of(log).write(mayBeTruncated ? applied.index() : synced);
      LOG.error(
          "The log in {} is corrupt or incomplete from entry {} on, and was synced at least up to"
              + " entry {}. The replica will fetch what it lacks from the others; check the disk",
          log,
          next,
          synced);
    }
  }

  /** Removes the invalid tail and makes the rest durable, after recording any possible loss. */
  void repair(LogPosition applied) throws IOException {
    if (!Files.isDirectory(log)) {
      return;
    }
    recordLoss(applied);
    if (segment != null) {
      segment.finish();
    }
    DurableFiles.syncDirectory(log); // the process may have been killed before it did so
    SyncMark.write(log, next);
  }

  private long syncedIndex(LogPosition applied) {
    return Math.max(mark.orElse(0) - 1, applied.index());
  }
}
