package io.capstan.server.strong.raft.host;

import io.capstan.server.strong.log.LogSize;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.DurableRows;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.storage.LogPurge;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The policy for how much of each Raft log is retained, and the purges that enforce it. */
final class LogRetention {
  private static final Logger LOG = LoggerFactory.getLogger(LogRetention.class);

  private final RaftSettings.Log settings;
  private final RaftDirectory directory;

  // Guarded by the host's lock.
  private long appliedBytesAtRecheck;

  LogRetention(RaftSettings.Log settings, RaftDirectory directory) {
    this.settings = settings;
    this.directory = directory;
  }

  /** Returns how much of a group's log is retained when the node starts. */
  LogSize keptAtStart() throws IOException {
    return share(sizes(directory.lineages()), settings.budget().bytesAtStart());
  }

  /**
   * Returns how much of a group's log is retained for a lagging voter. Much more than the size of
   * the rows is not worthwhile, because the voter can fetch a snapshot.
   */
  LogSize kept(List<LogSize> logs, long rowBytes, long spareBytes) {
    RaftSettings.LogBudget budget = settings.budget();
    long replayed = settings.replayed().bytes();
    // The logs leave half of the space that they could take to the rows.
    long affordable = logs.stream().mapToLong(LogSize::bytes).sum() / 2 + spareBytes / 2;
    long bytes =
        budget.equals(RaftSettings.LogBudget.NONE)
            ? budget.bytes()
            : Math.min(budget.bytes(), Math.max(replayed, affordable));
    return share(logs, bytes)
        .withBytesAtMost(Math.max(rowBytes, Math.max(replayed, budget.worthwhileBytes())));
  }

  private LogSize share(List<LogSize> logs, long bytes) {
    return new LogSize(
        Math.min(settings.kept().bytes(), fairShare(logs, LogSize::bytes, bytes)),
        Math.min(
            settings.kept().entries(),
            fairShare(logs, LogSize::entries, settings.indexedEntriesMax())));
  }

  /** Returns the max-min fair limit per log: large logs divide what the small ones leave. */
  private static long fairShare(List<LogSize> logs, ToLongFunction<LogSize> measure, long total) {
    long[] sizes = logs.stream().mapToLong(measure).sorted().toArray();
    long left = total;
    for (int i = 0; i < sizes.length; i++) {
      long share = left / (sizes.length - i);
      if (sizes[i] > share) {
        return share;
      }
      left -= sizes[i];
    }
    return total;
  }

  private List<LogSize> sizes(Collection<Long> lineages) {
    List<LogSize> sizes = new ArrayList<>();
    for (long lineage : lineages) {
      try {
        sizes.add(LogPurge.size(directory.log(lineage)));
      } catch (IOException e) {
        LOG.debug("Cannot measure the log of group {}", lineage, e); // its purge reports this
      }
    }
    return sizes;
  }

  /** Implements {@link RaftHost#purgeLogs}. The caller holds the host's lock. */
  void purge(Collection<RaftGroup> groups, PurgeLimits limits) {
    List<RaftGroup> running = groups.stream().filter(RaftGroup::running).toList();
    boolean hasFlushed = followFlushes(running.stream().map(RaftGroup::rows).toList(), limits);
    if (!hasFlushed && !limits.isRecheckDue()) {
      return;
    }
    List<LogSize> logs = sizes(groups.stream().map(RaftGroup::lineage).toList());
    LogSize kept = kept(logs, limits.rowBytes(), limits.spareBytes());
    for (RaftGroup group : running) {
      long held = limits.held(group.lineage());
      try {
        if (held >= 0) {
          group.purgeLog(kept, held);
        }
      } catch (IOException e) {
        LOG.warn("Cannot purge the log of group {}", group.lineage(), e);
      }
    }
  }

  /** Notes the store's own flushes, and forces one if necessary. Returns true if there was any. */
  private boolean followFlushes(List<DurableRows> groups, PurgeLimits limits) {
    boolean hasFlushed = false;
    for (DurableRows rows : groups) {
      hasFlushed |= rows.refresh();
    }
    if (!needsFlush(groups, limits)) {
      return hasFlushed;
    }
    List<DurableRows.Flush> flushes = groups.stream().map(DurableRows::flush).toList();
    limits.flushRows();
    flushes.forEach(DurableRows.Flush::done);
    return true;
  }

  /** Returns true if a replay would be too long, or if no writes will come to fill the memtable. */
  private boolean needsFlush(List<DurableRows> groups, PurgeLimits limits) {
    LogSize inMemory =
        groups.stream().map(DurableRows::inMemory).reduce(LogSize.NONE, LogSize::plus);
    boolean isIdle = false;
    if (limits.isRecheckDue()) {
      long applied = groups.stream().mapToLong(DurableRows::appliedBytes).sum();
      isIdle =
          applied - appliedBytesAtRecheck < settings.segmentBytesMax() || limits.spareBytes() < 0;
      appliedBytesAtRecheck = applied;
    }
    // Only whole segments are purged, so less than one is not worth a flush.
    return inMemory.exceeds(settings.replayed())
        || (isIdle && inMemory.bytes() > settings.segmentBytesMax());
  }
}
