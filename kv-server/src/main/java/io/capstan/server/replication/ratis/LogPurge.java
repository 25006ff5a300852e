package io.capstan.server.replication.ratis;

import io.capstan.server.replication.LogPosition;
import io.capstan.server.replication.LogSize;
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
 * Removes the beginning of a group's log: entries that are in the rows on this node's disk, and
 * that every voter is known to have committed.
 *
 * <p>A voter that is away, or that was not heard of since this node started, may need all that is
 * there. So its entries are kept, up to a size; beyond that, a replica that needs them gets a
 * snapshot.
 */
final class LogPurge {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurge.class);

  private LogPurge() {}

  /**
   * Purges the log of a group that is open.
   *
   * @param durable up to where the rows are on the disk
   * @param held the last entry that a node has which copies the shard now; {@link Long#MAX_VALUE}
   *     when none does
   * @param kept the most that is kept for a voter that is away
   */
  static void of(
      RaftServer.Division division, Path log, LogPosition durable, long held, LogSize kept)
      throws IOException {
    List<Segment> segments = Segment.in(log);
    // Not the last entry that all have: the leader names it before it sends the next one.
    long unneeded = Math.max(committedByAll(division) - 1, lastBeyond(segments, kept));
    // A replica that is being added is no voter yet, so only the hold protects its entries.
    long last = Math.min(unneeded, Math.min(held, durable.index()) - 1);
    if (!segments.isEmpty() && !segments.get(0).isOpen() && segments.get(0).end() <= last) {
      var unused = division.getRaftLog().purge(last);
    }
  }

  /**
   * Removes what exceeds the size, before the log is opened: each of its entries would take memory.
   */
  static void beforeStart(Path log, LogPosition durable, LogSize kept) throws IOException {
    List<Segment> segments = Segment.in(log);
    long last = Math.min(lastBeyond(segments, kept), durable.index() - 1);
    // In order, so that no gap is left; never the newest.
    for (Segment segment : segments.subList(0, Math.max(0, segments.size() - 1))) {
      if (segment.isOpen() || segment.end() > last) {
        return;
      }
      if (segment.equals(segments.get(0))) {
        LOG.info("The log in {} is too long; what the rows have of it is removed", log);
      }
      Files.delete(segment.path());
    }
  }

  /** The last entry of the newest file with which the closed ones exceed the size; -1 for none. */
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

  /** The last entry that every voter is known to have committed; -1 while one was not heard of. */
  private static long committedByAll(RaftServer.Division division) {
    Map<RaftPeerId, Long> known = new HashMap<>();
    for (CommitInfoProto info : division.getCommitInfos()) {
      known.put(RaftPeerId.valueOf(info.getServer().getId()), info.getCommitIndex());
    }
    return division.getRaftConf().getAllPeers().stream()
        .map(RaftPeer::getId)
        .mapToLong(id -> known.getOrDefault(id, -1L))
        .min()
        .orElse(-1);
  }
}
