package io.capstan.server.strong.raft.election;

import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.raft.RaftGroup;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The part of a replica's log that a candidate must have to get the replica's vote
 * (protocols/membership.md R16).
 *
 * <p>For a full voter, that is the whole log. A replica that is being added or removed cannot stand
 * for election in Ratis, so it would block every election if its log were the longest. It ignores
 * the entries that it received while it was not a full voter. That is safe when only this replica
 * changes: such an entry commits on a majority of the other voters, and every quorum that can elect
 * a candidate includes one of those.
 *
 * <p>A replica that leaves an even number of voters also ignores the entries since their last
 * configuration entry, because a majority of those voters includes a majority of the others.
 */
final class VotingLog {
  private VotingLog() {}

  /** Returns true if the peer is in the new set of voters and, during a change, in the old one. */
  static boolean isFullVoter(RaftConfiguration configuration, RaftPeerId peer) {
    Predicate<RaftPeer> self = each -> each.getId().equals(peer);
    Collection<RaftPeer> previous = configuration.getPreviousPeers();
    return configuration.getCurrentPeers().stream().anyMatch(self)
        && (previous.isEmpty() || previous.stream().anyMatch(self));
  }

  /** Returns the last entry that counts. The caller holds the division's monitor. */
  static LogPosition end(RaftGroup group) {
    RaftServer.Division replica = group.division();
    if (isFullVoter(replica.getRaftConf(), replica.getId())) {
      return group.lastEntry();
    }
    try {
      return endAsFullVoter(group);
    } catch (RaftLogIOException | IndexOutOfBoundsException purgedMeanwhile) {
      return group.lastEntry();
    }
  }

  private static LogPosition endAsFullVoter(RaftGroup group) throws RaftLogIOException {
    RaftLog log = group.division().getRaftLog();
    ByteString self = group.division().getId().toByteString();
    LogEntryHeader[] entries =
        log.getLastEntryTermIndex() == null
            ? LogEntryHeader.EMPTY_ARRAY
            : log.getEntries(log.getStartIndex(), log.getNextIndex());
    for (int i = entries.length - 1; i >= 0; i--) {
      if (entries[i].getLogEntryBodyCase() != LogEntryBodyCase.CONFIGURATIONENTRY) {
        continue;
      }
      LogEntryProto entry = log.get(entries[i].getIndex());
      if (entry == null) {
        return group.lastEntry();
      }
      Set<ByteString> next = ids(entry.getConfigurationEntry().getPeersList());
      Set<ByteString> previous = ids(entry.getConfigurationEntry().getOldPeersList());
      if (!next.contains(self) && !previous.contains(self)) {
        continue;
      }
      if (previous.isEmpty() || !differOnlyIn(self, previous, next)) {
        return group.lastEntry();
      }
      if (previous.contains(self)) { // the entry that begins this replica's removal
        int last = previous.size() % 2 == 0 ? configurationBefore(entries, i) : i - 1;
        return last < 0
            ? group.applied()
            : new LogPosition(entries[last].getTerm(), entries[last].getIndex());
      }
    }
    // The replica was never a full voter within this log. Every eligible candidate has the entries
    // applied here.
    return group.applied();
  }

  /** Returns the position of the last configuration entry before the given one, or -1. */
  private static int configurationBefore(LogEntryHeader[] entries, int position) {
    int i = position - 1;
    while (i >= 0 && entries[i].getLogEntryBodyCase() != LogEntryBodyCase.CONFIGURATIONENTRY) {
      i--;
    }
    return i;
  }

  private static boolean differOnlyIn(ByteString peer, Set<ByteString> a, Set<ByteString> b) {
    Set<ByteString> toggled = new HashSet<>(a);
    if (!toggled.remove(peer)) {
      toggled.add(peer);
    }
    return toggled.equals(b);
  }

  private static Set<ByteString> ids(List<RaftPeerProto> peers) {
    return peers.stream().map(RaftPeerProto::getId).collect(Collectors.toSet());
  }
}
