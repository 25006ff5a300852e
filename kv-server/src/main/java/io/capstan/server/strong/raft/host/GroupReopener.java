package io.capstan.server.strong.raft.host;

import io.capstan.runtime.Ticker;
import io.capstan.server.strong.raft.DivisionThreads;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.Remedy;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recovery of Raft groups from transient failures. It reopens a single group, or all groups if
 * the row store or the Ratis server has failed, with exponential backoff. Guarded by the lock of
 * the {@link RaftHost}.
 */
final class GroupReopener {
  private static final Logger LOG = LoggerFactory.getLogger(GroupReopener.class);
  private static final Duration CLOSING_MAX = Duration.ofSeconds(4);

  private final GroupServer server;
  private final Ticker ticker;
  private final Set<Long> keptClosed = new HashSet<>();
  private final Map<Long, Retries> reopenings = new HashMap<>();
  private final Retries restarts;

  GroupReopener(GroupServer server, Ticker ticker) {
    this.server = server;
    this.ticker = ticker;
    this.restarts = new Retries(ticker);
  }

  /** Prevents a group that was closed on purpose from being reopened until {@link #allow}. */
  void keepClosed(long lineage) {
    keptClosed.add(lineage);
  }

  boolean isKeptClosed(long lineage) {
    return keptClosed.contains(lineage);
  }

  void allow(long lineage) {
    keptClosed.remove(lineage);
  }

  /** Discards the state of a group that this node has left. */
  void forget(long lineage) {
    reopenings.remove(lineage);
    keptClosed.remove(lineage);
  }

  /** Implements {@link RaftHost#reopen}. */
  void run(Runnable reopenRows) {
    if (!server.isServing()) {
      return;
    }
    boolean rows = server.groups().stream().anyMatch(group -> needs(group, Remedy.ROWS));
    boolean closed = server.isClosed();
    if (rows || closed) {
      if (keptClosed.isEmpty() && restarts.begin()) {
        reopenAll(closed, rows ? reopenRows : () -> {});
      }
      return;
    }
    for (RaftGroup group : server.groups()) {
      if (needs(group, Remedy.GROUP)
          && !keptClosed.contains(group.lineage())
          && !server.hasStagedSnapshot(group)
          && reopenings.computeIfAbsent(group.lineage(), lineage -> new Retries(ticker)).begin()) {
        reopen(group);
      }
    }
  }

  private static boolean needs(RaftGroup group, Remedy remedy) {
    return group.remedy().filter(remedy::equals).isPresent();
  }

  private void reopen(RaftGroup stopped) {
    try {
      server.reopen(stopped);
      LOG.info("Reopened the replica of group {}", stopped.lineage());
    } catch (IOException | RuntimeException e) {
      stayClosed(stopped, e);
    }
  }

  private void reopenAll(boolean serverClosed, Runnable reopenRows) {
    Collection<RaftGroup> stopped = server.groups();
    LOG.info("Reopening all {} Raft groups of this node", stopped.size());
    try {
      if (serverClosed) {
        server.discard();
      }
      closeAll(stopped);
      reopenRows.run();
      stopped.forEach(RaftGroup::rowsReopened);
      if (serverClosed) {
        server.restart();
      }
    } catch (IOException | RuntimeException e) {
      stopped.forEach(group -> stayClosed(group, e));
      return;
    }
    if (!serverClosed) {
      // individually, so that one corrupt log does not block the others
      stopped.forEach(this::reopen);
    }
  }

  /**
   * Closes the groups in parallel, because each waits for its threads.
   *
   * @throws IOException if a group does not close, for example because its disk is stalled. The
   *     other groups stay closed for the next attempt
   */
  private static void closeAll(Collection<RaftGroup> all) throws IOException {
    for (Thread closing : all.stream().map(RaftGroup::close).toList()) {
      var unused = DivisionThreads.ends(closing, CLOSING_MAX);
    }
    for (RaftGroup group : all) {
      group.requireEnded();
    }
  }

  private static void stayClosed(RaftGroup group, Exception e) {
    LOG.warn("Cannot reopen the replica of group {} yet", group.lineage(), e);
    group.notReopened(GroupServer.reasons(e));
  }
}
