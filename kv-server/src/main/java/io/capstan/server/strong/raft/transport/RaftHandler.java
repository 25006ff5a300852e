package io.capstan.server.strong.raft.transport;

import io.capstan.peer.v1.DiskCheckRequest;
import io.capstan.peer.v1.DiskCheckResponse;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * The receiver of peers' requests. Its methods are called on the {@link RaftLoop} and must not
 * block. Their futures may complete on any thread.
 */
public interface RaftHandler {
  CompletableFuture<AppendEntriesReplyProto> appendEntries(AppendEntriesRequestProto request);

  CompletableFuture<RequestVoteReplyProto> requestVote(RequestVoteRequestProto request);

  CompletableFuture<InstallSnapshotReplyProto> installSnapshot(InstallSnapshotRequestProto request);

  CompletableFuture<StartLeaderElectionReplyProto> startElection(
      StartLeaderElectionRequestProto request);

  CompletableFuture<TermCheckResponse> termCheck(TermCheckRequest request);

  CompletableFuture<DiskCheckResponse> diskCheck(DiskCheckRequest request);

  CompletableFuture<FreshnessResponse> freshness(FreshnessRequest request);

  /** Accepts an empty append that may have overtaken the entry that it commits. */
  CompletableFuture<RaftRpcReplyProto> commitNotice(AppendEntriesRequestProto notice);

  /** Notifies a leader that the requesting follower has begun to serve reads. */
  CompletableFuture<RaftRpcReplyProto> announceReaders(RaftRpcRequestProto request);

  /** Fails unless a majority of the group's voters answers this node. */
  CompletableFuture<RaftRpcReplyProto> majorityCheck(RaftRpcRequestProto request);

  /** Returns true if this node's replica of the group serves reads. */
  boolean hasReaders(RaftGroupIdProto group);

  /** Returns true if this node's replica of the group could not serve promptly as its leader. */
  boolean isUnfitToLead(RaftGroupIdProto group);

  /**
   * Called when a stream that carried appends closes, which happens within milliseconds when the
   * sender's process dies.
   */
  void leaderHungUp(RaftPeerId leader);
}
