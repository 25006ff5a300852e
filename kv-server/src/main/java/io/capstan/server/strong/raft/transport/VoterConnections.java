package io.capstan.server.strong.raft.transport;

import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.util.ProtoUtils;

/**
 * A warm-up of the connections to other voters. A follower otherwise connects only when it first
 * requests a vote, which can leave the group without a leader for an extra second on a busy
 * machine.
 *
 * <p>The warm-up request is a pre-vote at term 0, which the peer answers without changing state.
 * Thread-safe.
 */
public final class VoterConnections {
  /** The warm-up interval. Connections close when they are idle or the peer restarts. */
  private static final Duration WARM_UP_INTERVAL = Duration.ofMinutes(1);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  private final Ticker ticker;
  private final Map<RaftPeerId, Long> dueNanos = new ConcurrentHashMap<>();

  public VoterConnections(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Returns true if the request is a warm-up rather than a candidate's pre-vote. */
  public static boolean isWarmUp(RequestVoteRequestProto request) {
    return request.getPreVote() && request.getCandidateTerm() == 0;
  }

  /** Sends a warm-up to each voter for which one is due, each on its own thread. */
  public void open(RaftServerRpc rpc, RaftGroupMemberId self, Collection<RaftPeer> voters) {
    for (RaftPeer voter : voters) {
      long now = ticker.nanos();
      Long due = dueNanos.get(voter.getId());
      if (!voter.getId().equals(self.getPeerId()) && (due == null || now - due >= 0)) {
        dueNanos.put(voter.getId(), now + WARM_UP_INTERVAL.toNanos());
        Threads.daemon("connect-" + voter.getId(), () -> warmUp(rpc, self, voter.getId())).start();
      }
    }
  }

  /** Returns the header of a replica's request to a voter. */
  public static RaftRpcRequestProto header(RaftGroupMemberId self, RaftPeerId voter) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(self.getPeerId().toByteString())
        .setReplyId(voter.toByteString())
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(self.getGroupId()))
        .build();
  }

  /** Returns a request that a running replica of any release answers without changing state. */
  public static RequestVoteRequestProto ping(RaftGroupMemberId self, RaftPeerId voter) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(header(self, voter))
        .setPreVote(true)
        .build();
  }

  private void warmUp(RaftServerRpc rpc, RaftGroupMemberId self, RaftPeerId voter) {
    try {
      var unused = rpc.requestVote(ping(self, voter));
    } catch (IOException | RuntimeException e) {
      dueNanos.put(voter, ticker.nanos() + RETRY_AFTER.toNanos());
    }
  }
}
