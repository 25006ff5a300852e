package io.capstan.server.strong.raft.storage;

import io.capstan.runtime.Futures;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.log.LogSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raft log compaction. It removes the prefix of a group's log that is flushed to this node's rows
 * and known to be committed on every voter.
 *
 * <p>A voter that is down, or has not been heard from since this node started, may need the entire
 * log. Its entries are retained up to a size limit, beyond which it must catch up from a snapshot.
 */
public final class LogPurge {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurge.class);

  private LogPurge() {}

  /**
   * Purges the log of an open group.
   *
   * @param durable the position up to which the rows are flushed
   * @param held the lowest index held for a snapshot transfer, or {@link Long#MAX_VALUE} if none
   * @param kept the maximum amount of log retained for a lagging voter
   */
  public static void of(
      RaftServer.Division division, Path log, LogPosition durable, long held, LogSize kept)
      throws IOException {
    List<Segment> segments = Segment.closedIn(log);
    // Keep the last entry that all voters have: the next append names it as the previous entry.
    long unneeded = Math.max(committedByAll(division) - 1, lastBeyond(segments, kept));
    // A replica that is being added is not yet a voter, so only the hold protects its entries.
    long last = Math.min(unneeded, Math.min(held, durable.index()) - 1);
    if (!segments.isEmpty() && segments.get(0).end() <= last) {
      synchronized (division) {
        // Waits for Ratis's event thread, which may be about to read entries that InlineCommit has
        // committed in the meantime.
        last = Math.min(last, division.getRaftLog().getLastCommittedIndex());
      }
      // Ratis logs a failed purge.
      Futures.ignoreFailure(division.getRaftLog().purge(last));
    }
  }

  /**
   * Deletes flushed segments beyond the size limit before the log is opened, because Ratis reads
   * all segments and holds every entry's metadata in memory.
   */
  public static void beforeStart(Path log, LogPosition durable, LogSize kept) throws IOException {
    List<Segment> segments = Segment.in(log);
    long last = Math.min(lastBeyond(segments, kept), durable.index() - 1);
    // Delete oldest first to avoid gaps, and never delete the newest segment.
    for (Segment segment : segments.subList(0, Math.max(0, segments.size() - 1))) {
      if (segment.isOpen() || segment.end() > last) {
        return;
      }
      if (segment.equals(segments.get(0))) {
        LOG.info(
            "The Raft log in {} exceeds the retention limit; deleting segments that are already"
                + " applied",
            log);
      }
      Files.delete(segment.path());
    }
  }

  /** Returns the size of a log's closed segments. */
  public static LogSize size(Path log) throws IOException {
    return Segment.closedIn(log).stream().map(Segment::size).reduce(LogSize.NONE, LogSize::plus);
  }

  /** Returns the last index of a log's closed segments, or -1 if it has none. */
  public static long lastClosedIndex(Path log) throws IOException {
    return Segment.closedIn(log).stream().mapToLong(Segment::end).max().orElse(-1);
  }

  /** Returns the last index of the newest closed segment that does not fit in the limit, or -1. */
  private static long lastBeyond(List<Segment> segments, LogSize kept) {
    LogSize size = LogSize.NONE;
    for (int i = segments.size() - 1; i >= 0; i--) {
      Segment segment = segments.get(i);
      size = segment.isOpen() ? size : size.plus(segment.size());
      if (size.exceeds(kept)) {
        return segment.end();
      }
    }
    return -1;
  }

  /** Returns the lowest commit index among the voters, or -1 if any voter's is unknown. */
  private static long committedByAll(RaftServer.Division division) {
    Map<RaftPeerId, Long> commitIndexes = new HashMap<>();
    for (CommitInfoProto info : division.getCommitInfos()) {
      commitIndexes.put(RaftPeerId.valueOf(info.getServer().getId()), info.getCommitIndex());
    }
    return division.getRaftConf().getAllPeers().stream()
        .map(RaftPeer::getId)
        .mapToLong(id -> commitIndexes.getOrDefault(id, -1L))
        .min()
        .orElse(-1);
  }
}
