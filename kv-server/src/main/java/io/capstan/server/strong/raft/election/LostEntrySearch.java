package io.capstan.server.strong.raft.election;

import io.capstan.runtime.Futures;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.raft.LostEntries;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.transport.Priority;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftMethod;
import io.capstan.server.strong.raft.transport.VoterConnections;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The search for a bound on a replica's {@link LostEntries}. It asks the other voters where their
 * logs end, until the replica has caught up. An entry that can be committed is in the log of the
 * current leader, and in the most up-to-date log of all voters (raft-log.md R5).
 *
 * <p>Thread safety: one round runs at a time, off the event loop.
 */
public final class LostEntrySearch {
  private static final Logger LOG = LoggerFactory.getLogger(LostEntrySearch.class);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final RaftGroup group;
  private final RaftServer.Division replica;
  private final LostEntries lost;
  private final RaftLinks links;

  public LostEntrySearch(RaftGroup group, RaftLinks links) {
    this.group = group;
    this.replica = group.division();
    this.lost = group.lostEntries();
    this.links = links;
  }

  /** Starts the search if it is needed. It ends when the replica has caught up or closes. */
  public void start() {
    if (lost.areSuspected() && !group.isClosed()) {
      Futures.onCompletion(
          CompletableFuture.completedFuture(null)
              .thenComposeAsync(now -> askVoters(), links.loop().blocking())
              .thenRunAsync(this::finishIfCaughtUp, links.loop().blocking()),
          (done, failure) -> links.loop().execute(this::repeat));
    }
  }

  private void repeat() {
    var unused = links.loop().schedule(this::start, PAUSE_NANOS);
  }

  private CompletableFuture<Void> askVoters() {
    Set<RaftPeerId> voters = new HashSet<>();
    group.peers().stream().map(RaftPeer::getId).forEach(voters::add);
    boolean isVoter = voters.remove(replica.getId());
    Map<RaftPeerId, TermIndex> ends = new ConcurrentHashMap<>();
    return CompletableFuture.allOf(
            voters.stream()
                .map(voter -> lastEntryOf(voter).thenAccept(last -> ends.put(voter, last)))
                .toArray(CompletableFuture<?>[]::new))
        .handle((done, failure) -> {
          if (failure == null && isVoter) {
            boundByAll(ends.values());
          }
          return null;
        });
  }

  /** Asks a voter for its last entry, which is a sufficient bound if the voter is the leader. */
  private CompletableFuture<TermIndex> lastEntryOf(RaftPeerId voter) {
    long ledTerm;
    synchronized (replica) { // Ratis changes the term and the leader under this lock
      ledTerm = voter.equals(replica.getInfo().getLeaderId()) ? group.term() : -1;
    }
    var ping = VoterConnections.ping(replica.getMemberId(), voter);
    return links
        .call(voter, RaftMethod.REQUEST_VOTE, ping, Priority.NORMAL)
        .thenApply(reply -> {
          RequestVoteReplyProto answer = reply.body();
          TermIndex last = TermIndex.valueOf(answer.getLastEntry());
          if (answer.getTerm() == ledTerm) {
            lost.boundBy(last);
          }
          // Ratis reports an empty log as entry 0 of term 0, which no log has.
          return last.getTerm() > 0 ? last : termIndex(LogPosition.NOTHING);
        });
  }

  private void boundByAll(Collection<TermIndex> others) {
    TermIndex last =
        others.stream().reduce(termIndex(group.lastEntry()), (a, b) -> a.compareTo(b) < 0 ? b : a);
    // Otherwise a synced entry survives nowhere, and it may have been committed.
    if (last.getIndex() >= lost.syncedIndex()) {
      lost.boundBy(last);
    }
  }

  private void finishIfCaughtUp() {
    long durable = group.durableIndex();
    TermIndex logged = durable < 0 ? null : replica.getRaftLog().getTermIndex(durable);
    TermIndex last = logged == null ? termIndex(group.applied()) : logged;
    // The second reading of the index detects a truncation in the meantime.
    if (lost.areCoveredBy(last) && group.durableIndex() >= durable && !group.isClosed()) {
      try {
        group.regainLog(); // reads may have seen the lost entries, so they wait for them (R13)
        lost.regained();
        LOG.info("The replica of group {} has every entry that it may have lost", group.lineage());
      } catch (IOException e) {
        LOG.warn("Cannot record that group {} has caught up: {}", group.lineage(), e.toString());
      }
    }
  }

  private static TermIndex termIndex(LogPosition position) {
    return TermIndex.valueOf(position.term(), position.index());
  }
}
