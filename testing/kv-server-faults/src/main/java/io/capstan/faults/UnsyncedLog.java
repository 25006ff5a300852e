package io.capstan.faults;

import io.capstan.server.strong.log.LogDisk;
import java.io.IOException;
import java.nio.channels.FileChannel;

/**
 * The fault {@code unsynced-log}, which acknowledges Raft log entries while they are only in the
 * page cache. They survive the end of the process, so only a power failure loses them.
 */
public final class UnsyncedLog implements BrokenMode {
  @Override
  public String name() {
    return "unsynced-log";
  }

  @Override
  public LogDisk logDisk(LogDisk own) {
    return new LogDisk() {
      @Override
      public void beforeSync() throws IOException {
        own.beforeSync();
      }

      @Override
      public void sync(FileChannel segment, boolean metadata) {}
    };
  }
}
