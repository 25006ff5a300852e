package io.capstan.server.strong.shard;

import io.capstan.protocol.Feature;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.storage.files.DowngradeGuard;
import io.capstan.server.strong.apply.LogHolds;
import io.capstan.server.strong.apply.ShardSnapshots;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.PurgeLimits;
import io.capstan.server.strong.raft.host.RaftHost;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that truncates the Raft logs, within the limits set by the local row store and by other
 * nodes (raft-log.md R14). Confined to one thread.
 */
public final class RaftLogTruncation implements PurgeLimits, LogHolds.Progress {
  private static final Logger LOG = LoggerFactory.getLogger(RaftLogTruncation.class);
  private static final int RUNS_PER_RECHECK = 60;

  private final RaftHost host;
  private final Supplier<RowStore> rows;
  private final Runnable flush;
  private final ReplicaStates states;
  private final ShardRestore restore;
  private final ShardSnapshots snapshots;
  private final DowngradeGuard downgradeGuard;
  private final DiskGuard disk;
  private long runs;

  /**
   * Creates the task.
   *
   * @param downgradeGuard prevents truncation while a downgrade is still possible
   * @param disk limits the log that is retained for other nodes
   */
  public RaftLogTruncation(
      RaftHost host,
      Supplier<RowStore> rows,
      Runnable flush,
      ReplicaStates states,
      ShardRestore restore,
      ShardSnapshots snapshots,
      DowngradeGuard downgradeGuard,
      DiskGuard disk) {
    this.host = host;
    this.rows = rows;
    this.flush = flush;
    this.states = states;
    this.restore = restore;
    this.snapshots = snapshots;
    this.downgradeGuard = downgradeGuard;
    this.disk = disk;
  }

  /** Expires idle snapshots and truncates the logs. Called once a second. */
  public void run() {
    runs++;
    try {
      snapshots.endIdle();
      snapshots.holds().follow(this);
      host.purgeLogs(this);
    } catch (StoreException e) {
      LOG.warn("Cannot flush the rows to disk; the Raft logs will grow until a flush succeeds", e);
    }
  }

  @Override
  public boolean isRecheckDue() {
    return runs % RUNS_PER_RECHECK == 0;
  }

  @Override
  public void flushRows() {
    flush.run();
  }

  @Override
  public long rowBytes() {
    return rows.get().diskBytes();
  }

  @Override
  public long spareBytes() {
    return disk.totalBytes() == 0 ? Long.MAX_VALUE : disk.spareBytes();
  }

  @Override
  public long held(long lineage) {
    if (!downgradeGuard.allows(Feature.LOG_COMPACTION)) {
      return -1;
    }
    return states
        .shard(lineage)
        .map(shard -> restore.isCopying(shard) ? -1 : heldForSnapshots(shard))
        .orElse(Long.MAX_VALUE); // The metadata snapshot fits in a single response.
  }

  private long heldForSnapshots(int shard) {
    return disk.writesAllowed() ? snapshots.holds().lowest(shard) : Long.MAX_VALUE;
  }

  @Override
  public long committed(int shard, String node) {
    return group(shard).flatMap(group -> group.committedOn(node)).orElse(-1L);
  }

  @Override
  public long goal(int shard, String node) {
    return group(shard)
        .filter(group -> group.hasVoterOn(node))
        .map(group -> group.applied().index())
        .orElse(Long.MAX_VALUE);
  }

  private Optional<RaftGroup> group(int shard) {
    return host.group(states.lineage(shard)).filter(RaftGroup::running);
  }
}
