package io.capstan.server.strong.raft;

import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer;

/** Access to Ratis without Capstan's safeguards, for tests that show why they are needed. */
public final class PlainRatis {
  private PlainRatis() {}

  /** Changes any number of voters at once by joint consensus, as release 2 did. */
  public static CompletionStage<?> setVoters(RaftGroup leader, List<RaftPeerSpec> voters) {
    RaftServer.Division division = leader.division();
    List<RaftPeer> peers = voters.stream().map(RaftPeerSpec::toRatis).toList();
    try {
      return division
          .getRaftServer()
          .setConfigurationAsync(
              new SetConfigurationRequest(
                  ClientId.randomId(),
                  division.getId(),
                  division.getMemberId().getGroupId(),
                  0,
                  peers));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Returns whether Ratis itself would refuse to consider a node's request for a vote. */
  public static boolean ignoresCandidate(RaftGroup voter, String node) {
    return !voter.running()
        || voter.division().getRaftConf().getCurrentPeers().stream()
            .noneMatch(peer -> RaftPeerSpec.nodeIdOf(peer.getId().toString()).equals(node));
  }

  public static void stepDown(RaftGroup leader) {
    Handover.stepDown(leader.division());
  }
}
