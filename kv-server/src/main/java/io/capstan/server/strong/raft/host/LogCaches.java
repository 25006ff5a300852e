package io.capstan.server.strong.raft.host;

import io.capstan.runtime.Threads;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.LogCache;
import io.capstan.server.strong.raft.RaftGroup;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that divides a node's budget for cached log entries among its current groups. It has a
 * thread of its own, because purges wait for the disk. Thread-safe.
 */
final class LogCaches implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogCaches.class);
  private static final long INTERVAL_MILLIS = 500;

  private final RaftSettings.Log limits;
  private final Supplier<Collection<RaftGroup>> groups;
  private final ScheduledExecutorService thread = Threads.scheduler("capstan-log-caches");

  // Confined to the thread.
  private final Map<RaftGroup, LogCache> caches = new HashMap<>();

  LogCaches(RaftSettings.Log limits, Supplier<Collection<RaftGroup>> groups) {
    this.limits = limits;
    this.groups = groups;
  }

  void start() {
    var unused =
        thread.scheduleWithFixedDelay(this::trim, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void trim() {
    caches.keySet().removeIf(RaftGroup::isClosed);
    List<RaftGroup> open = groups.get().stream().filter(group -> !group.isClosed()).toList();
    for (RaftGroup group : open) {
      try {
        caches
            .computeIfAbsent(group, LogCache::new)
            .trim(limits.cacheBytes(open.size()), limits.segmentBytesMax());
      } catch (RuntimeException e) {
        LOG.warn("Cannot trim the log cache of group {}", group.lineage(), e);
      }
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
