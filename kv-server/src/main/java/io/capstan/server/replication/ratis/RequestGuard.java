package io.capstan.server.replication.ratis;

import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Refuses requests of other voters that Ratis 3.3.0 would take wrongly:
 *
 * <ul>
 *   <li>Those meant for another voter, which had this address before its disk was lost, or before
 *       it became a cluster of its own (protocols.md R4, R17). Ratis compares the group alone, and
 *       a cluster that was formed anew has the same groups.
 *   <li>Those of a leader to a replica that is still starting. Ratis makes one that is told that it
 *       needs a snapshot a follower, and cannot start it any more. Leaders try again.
 *   <li>Snapshot notifications of a deposed leader. Ratis rejects them, but first replaces the
 *       replica's configuration with the stale one that they carry.
 * </ul>
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class RequestGuard implements ServerInterceptor {
  private final RaftPeerId self;
  private final Predicate<RaftGroupId> started;
  private final ToLongFunction<RaftGroupId> term;
  private final ServerInterceptor inner;

  /**
   * Makes the guard of one server.
   *
   * @param started whether a group runs here
   * @param term the current term of a group here
   * @param inner what the calls go through next
   */
  RequestGuard(
      RaftPeerId self,
      Predicate<RaftGroupId> started,
      ToLongFunction<RaftGroupId> term,
      ServerInterceptor inner) {
    this.term = term;
    this.self = self;
    this.started = started;
    this.inner = inner;
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    return new SimpleForwardingServerCallListener<>(inner.interceptCall(call, headers, next)) {
      private boolean refused;

      @Override
      public void onMessage(Q request) {
        Status refusal = refused ? null : refusal(request);
        if (refusal != null) {
          refused = true;
          call.close(refusal, new Metadata());
        } else if (!refused) {
          super.onMessage(request);
        }
      }

      @Override
      public void onHalfClose() {
        if (!refused) {
          super.onHalfClose();
        }
      }
    };
  }

  private @Nullable Status refusal(Object request) {
    if (request instanceof AppendEntriesRequestProto append) {
      return ofLeader(append.getServerRequest());
    }
    if (request instanceof InstallSnapshotRequestProto install) {
      RaftRpcRequestProto header = install.getServerRequest();
      return install.getLeaderTerm()
              < term.applyAsLong(RaftGroupId.valueOf(header.getRaftGroupId().getId()))
          ? Status.FAILED_PRECONDITION.withDescription("the sender's term is over")
          : ofLeader(header);
    }
    if (request instanceof RequestVoteRequestProto vote) {
      return misdirected(vote.getServerRequest());
    }
    return request instanceof StartLeaderElectionRequestProto election
        ? misdirected(election.getServerRequest())
        : null;
  }

  private @Nullable Status ofLeader(RaftRpcRequestProto header) {
    boolean runs = started.test(RaftGroupId.valueOf(header.getRaftGroupId().getId()));
    return runs
        ? misdirected(header)
        : Status.UNAVAILABLE.withDescription("the group is still starting");
  }

  private @Nullable Status misdirected(RaftRpcRequestProto header) {
    return header.getReplyId().equals(self.toByteString())
        ? null
        : Status.NOT_FOUND.withDescription(self + " is here");
  }
}
