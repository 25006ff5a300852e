package io.capstan.server.replication.ratis.transport;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * An interceptor that makes a replica process requests of one term at a time (protocols.md R3).
 *
 * <p>Ratis 3.3.0 accepts entries under the division's lock but appends them after releasing it, up
 * to an election timeout later. This interceptor delays votes for another leader, and that leader's
 * requests, until the entries are in the log. Thread-safe. Waiting blocks the call's thread; gRPC
 * creates as many threads as there are calls.
 */
public final class TermTurns implements ServerInterceptor {
  private final ServerInterceptor inner;
  private final Map<ByteString, TermTurn> groups = new ConcurrentHashMap<>();

  public TermTurns(ServerInterceptor inner) {
    this.inner = inner;
  }

  /** A request's header and the term into which it may move a replica. */
  private record Visit(RaftRpcRequestProto header, long term) {
    /** Returns null for a request that changes neither the term nor the log. */
    static @Nullable Visit of(Object request) {
      if (request instanceof AppendEntriesRequestProto append) {
        return new Visit(append.getServerRequest(), append.getLeaderTerm());
      }
      if (request instanceof RequestVoteRequestProto vote && !vote.getPreVote()) {
        return new Visit(vote.getServerRequest(), vote.getCandidateTerm());
      }
      if (request instanceof InstallSnapshotRequestProto install) {
        return new Visit(install.getServerRequest(), install.getLeaderTerm());
      }
      // The replica chooses the new term itself.
      return request instanceof StartLeaderElectionRequestProto start
          ? new Visit(start.getServerRequest(), Long.MAX_VALUE)
          : null;
    }
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    return new SimpleForwardingServerCallListener<>(inner.interceptCall(call, headers, next)) {
      private @Nullable Visit last;

      @Override
      public void onMessage(Q request) {
        last = Visit.of(request);
        inTurn(last, () -> super.onMessage(request));
      }

      /** Gates a unary request, which gRPC dispatches on half-close. */
      @Override
      public void onHalfClose() {
        inTurn(last, super::onHalfClose);
      }
    };
  }

  private void inTurn(@Nullable Visit visit, Runnable handling) {
    if (visit == null) {
      handling.run();
      return;
    }
    groups
        .computeIfAbsent(visit.header().getRaftGroupId().getId(), group -> new TermTurn())
        .run(visit.term(), handling);
  }
}
