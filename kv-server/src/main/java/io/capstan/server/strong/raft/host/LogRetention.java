package io.capstan.server.strong.raft.host;

import io.capstan.server.strong.log.LogSize;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.DurableRows;
import io.capstan.server.strong.raft.RaftGroup;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The policy for how much of each Raft log is retained, and the purges that enforce it. */
final class LogRetention {
  private static final Logger LOG = LoggerFactory.getLogger(LogRetention.class);

  private final RaftSettings.Log settings;

  LogRetention(RaftSettings.Log settings) {
    this.settings = settings;
  }

  /**
   * Returns how much log to retain for a lagging voter. More than the size of the rows is not
   * worthwhile, because the voter can fetch a snapshot.
   */
  LogSize kept(long rowBytes, int groups) {
    return settings
        .keptPerGroup(groups)
        .withBytesAtMost(Math.max(rowBytes, settings.replayed().bytes()));
  }

  /** Implements {@link RaftHost#purgeLogs}. The caller holds the host's lock. */
  void purge(Collection<RaftGroup> groups, PurgeLimits limits) {
    List<RaftGroup> running = groups.stream().filter(RaftGroup::running).toList();
    LogSize inMemory =
        running.stream().map(group -> group.rows().inMemory()).reduce(LogSize.NONE, LogSize::plus);
    boolean isOverLimit = inMemory.exceeds(settings.replayed());
    if (!isOverLimit && !limits.isRecheckDue()) {
      return;
    }
    // Only whole segments are purged, so less than one is not worth a flush.
    if (isOverLimit || inMemory.bytes() > settings.segmentBytesMax()) {
      List<DurableRows.Flush> flushes =
          running.stream().map(group -> group.rows().flush()).toList();
      limits.flushRows();
      flushes.forEach(DurableRows.Flush::done);
    }
    long rowBytes = limits.rowBytes();
    for (RaftGroup group : running) {
      long held = limits.held(group.lineage());
      try {
        if (held >= 0) {
          group.purgeLog(kept(rowBytes, groups.size()), held);
        }
      } catch (IOException e) {
        LOG.warn("Cannot purge the log of group {}", group.lineage(), e);
      }
    }
  }
}
