package io.capstan.server.strong.raft.inbound;

import io.capstan.server.strong.raft.transport.RaftTransport;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;

/**
 * An interceptor that rejects the requests of disks that were declared lost (protocols/recovery.md
 * R27). Ratis follows any leader with a high enough term, even one that is not a voter.
 *
 * @param peerIds a live view of the fenced Raft peer ids
 */
public record FencedSenders(Set<String> peerIds) implements RaftTransport.Interceptor {
  @Override
  public <R> CompletableFuture<R> intercept(
      Object request, Supplier<CompletableFuture<R>> delivery) {
    return !peerIds.isEmpty() && peerIds.contains(header(request).getRequestorId().toStringUtf8())
        ? CompletableFuture.failedFuture(
            Status.FAILED_PRECONDITION
                .withDescription("the sender was declared lost")
                .asRuntimeException())
        : delivery.get();
  }

  private static RaftRpcRequestProto header(Object request) {
    if (request instanceof RaftRpcRequestProto header) {
      return header;
    }
    if (request instanceof AppendEntriesRequestProto append) {
      return append.getServerRequest();
    }
    if (request instanceof RequestVoteRequestProto vote) {
      return vote.getServerRequest();
    }
    return request instanceof InstallSnapshotRequestProto snapshot
        ? snapshot.getServerRequest()
        : ((StartLeaderElectionRequestProto) request).getServerRequest();
  }
}
