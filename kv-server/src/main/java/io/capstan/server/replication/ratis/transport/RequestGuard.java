package io.capstan.server.replication.ratis.transport;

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
 * An interceptor that rejects peer requests that Ratis 3.3.0 would mishandle:
 *
 * <ul>
 *   <li>Requests addressed to a different voter, which had this address before its disk was lost or
 *       it was recovered as a separate cluster (protocols.md R4, R17). Ratis checks only the group
 *       id, and a re-formed cluster has the same group ids.
 *   <li>Leader requests to a replica that is still starting. A snapshot notification would make it
 *       a follower, after which Ratis cannot start it. The leader retries.
 *   <li>Snapshot notifications from a deposed leader. Ratis rejects them, but first replaces the
 *       replica's configuration with the stale one that they carry.
 * </ul>
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class RequestGuard implements ServerInterceptor {
  private final RaftPeerId self;
  private final Predicate<RaftGroupId> started;
  private final ToLongFunction<RaftGroupId> term;
  private final ServerInterceptor inner;

  /**
   * Creates the interceptor for one server.
   *
   * @param started tests whether a group has started on this node
   * @param term returns a group's current term on this node
   * @param inner the next interceptor in the chain
   */
  public RequestGuard(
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
      return checkLeaderRequest(append.getServerRequest());
    }
    if (request instanceof InstallSnapshotRequestProto install) {
      RaftRpcRequestProto header = install.getServerRequest();
      return install.getLeaderTerm()
              < term.applyAsLong(RaftGroupId.valueOf(header.getRaftGroupId().getId()))
          ? Status.FAILED_PRECONDITION.withDescription("the sender's term is stale")
          : checkLeaderRequest(header);
    }
    if (request instanceof RequestVoteRequestProto vote) {
      return misdirected(vote.getServerRequest());
    }
    return request instanceof StartLeaderElectionRequestProto election
        ? misdirected(election.getServerRequest())
        : null;
  }

  private @Nullable Status checkLeaderRequest(RaftRpcRequestProto header) {
    boolean runs = started.test(RaftGroupId.valueOf(header.getRaftGroupId().getId()));
    return runs
        ? misdirected(header)
        : Status.UNAVAILABLE.withDescription("the group is still starting");
  }

  private @Nullable Status misdirected(RaftRpcRequestProto header) {
    return header.getReplyId().equals(self.toByteString())
        ? null
        : Status.NOT_FOUND.withDescription(
            self + " is at this address, but the request is for another peer");
  }
}
