package io.capstan.server.replication.ratis.transport;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/** A read-only interceptor that reports signs of a leader's failure. Thread-safe. */
public final class PeerCalls implements ServerInterceptor {
  private final Listener events;
  private final ServerInterceptor inner;

  /** A listener that is invoked on gRPC call threads and must not block. */
  public interface Listener {
    /**
     * Called when a leader's append or heartbeat stream closes. These streams are long-lived, and
     * close within milliseconds when the leader's process dies.
     */
    void leaderHungUp(RaftPeerId leader);

    /** Called when this replica rejects a pre-vote. */
    void preVoteRefused(RaftGroupId group, RaftPeerId candidate);
  }

  public PeerCalls(Listener events, ServerInterceptor inner) {
    this.events = events;
    this.inner = inner;
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    Answers<Q, P> answers = new Answers<>(call);
    return new SimpleForwardingServerCallListener<>(inner.interceptCall(answers, headers, next)) {
      private @Nullable RaftPeerId leader;

      @Override
      public void onMessage(Q request) {
        if (leader == null && request instanceof AppendEntriesRequestProto append) {
          leader = RaftPeerId.valueOf(append.getServerRequest().getRequestorId());
        }
        answers.toPreVote =
            request instanceof RequestVoteRequestProto vote
                && vote.getPreVote()
                && !VoterConnections.isLocal(vote);
        super.onMessage(request);
      }

      @Override
      public void onHalfClose() {
        reportDisconnect();
        super.onHalfClose();
      }

      @Override
      public void onCancel() {
        reportDisconnect();
        super.onCancel();
      }

      private void reportDisconnect() {
        if (leader != null) {
          events.leaderHungUp(leader);
          leader = null;
        }
      }
    };
  }

  private final class Answers<Q, P> extends SimpleForwardingServerCall<Q, P> {
    private volatile boolean toPreVote;

    Answers(ServerCall<Q, P> call) {
      super(call);
    }

    @Override
    public void sendMessage(P message) {
      super.sendMessage(message);
      if (toPreVote
          && message instanceof RequestVoteReplyProto reply
          && !reply.getServerReply().getSuccess()) {
        events.preVoteRefused(
            RaftGroupId.valueOf(reply.getServerReply().getRaftGroupId().getId()),
            RaftPeerId.valueOf(reply.getServerReply().getRequestorId()));
      }
    }
  }
}
