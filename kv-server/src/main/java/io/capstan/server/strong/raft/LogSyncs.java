package io.capstan.server.strong.raft;

import io.capstan.server.storage.SyncMark;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The record of how far an open log is synced, by which recovery tells a torn write from lost
 * entries (raft-log.md R5). Used by the log's writer thread; any thread may close it.
 */
final class LogSyncs {
  private static final Logger LOG = LoggerFactory.getLogger(LogSyncs.class);

  private final Path log;
  private final SyncMark mark;

  LogSyncs(Path log) throws IOException {
    this.log = log;
    this.mark = SyncMark.of(log);
  }

  /** Makes a new segment's name durable, which Ratis does not. */
  void segmentOpened() throws IOException {
    DurableFiles.syncDirectory(log);
  }

  void synced(long index) {
    try {
      mark.setInterruptibly(index + 1); // an interrupt closes the segment's channel too
    } catch (IOException e) {
      LOG.debug("Cannot raise the sync mark of {}, which only weakens detection", log, e);
    }
  }

  /** Records that the entries from an index on were removed on purpose. */
  void truncated(long index) {
    try {
      SyncMark.write(log, index);
    } catch (IOException e) {
      LOG.warn("Cannot lower the sync mark of {}; a restart may report lost entries", log, e);
    }
  }

  void close() {
    try {
      mark.close();
    } catch (IOException e) {
      LOG.debug("Cannot close the sync mark of {}", log, e);
    }
  }
}
