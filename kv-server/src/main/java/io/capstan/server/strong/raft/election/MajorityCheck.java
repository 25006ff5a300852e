package io.capstan.server.strong.raft.election;

import io.capstan.runtime.Futures;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.transport.Priority;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftMethod;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.VoterConnections;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * A test of whether a replica reaches a majority of its voters, over the connections that it would
 * use as their leader. It changes no state.
 */
public record MajorityCheck(RaftGroup group, RaftLinks links) {
  /**
   * Pings the other voters. The result is canceled unless they form a majority with this replica.
   */
  public CompletableFuture<Void> run() {
    var majority = new CompletableFuture<Void>();
    Set<String> answered = ConcurrentHashMap.newKeySet();
    List<CompletableFuture<?>> pings = new ArrayList<>();
    for (RaftPeer voter : group.peers()) {
      pings.add(
          ping(voter.getId())
              .thenRun(() -> {
                answered.add(RaftPeerSpec.nodeIdOf(voter.getId().toString()));
                if (group.isMajority(answered)) {
                  majority.complete(null);
                }
              }));
    }
    Futures.onCompletion(
        CompletableFuture.allOf(pings.toArray(CompletableFuture<?>[]::new)),
        (done, failure) -> majority.cancel(false));
    return majority;
  }

  private CompletableFuture<?> ping(RaftPeerId voter) {
    return voter.equals(group.division().getId())
        ? CompletableFuture.completedFuture(null)
        : links.call(
            voter,
            RaftMethod.REQUEST_VOTE,
            VoterConnections.ping(group.division().getMemberId(), voter),
            Priority.NORMAL);
  }
}
