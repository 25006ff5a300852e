package io.capstan.server.replication.ratis.transport;

import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * An interceptor that prevents a follower from acknowledging entries before they are fsynced.
 *
 * <p>Ratis 3.3.0 answers a duplicate append from memory and reports success, even if the entries
 * are not yet on disk or failed to be written. This interceptor closes the stream instead, so that
 * the leader resends the entries.
 *
 * <p>Ratis also reports a commit index that covers such entries. Peers remember that index and,
 * after a crash, would conclude that the node's disk was rolled back (protocols.md R4), so it is
 * capped here. Thread-safe.
 */
public final class DurableAckGuard implements ServerInterceptor {
  private final ToLongFunction<RaftGroupId> flushed;

  /** Creates the interceptor. {@code flushed} returns an open group's last durable log index. */
  public DurableAckGuard(ToLongFunction<RaftGroupId> flushed) {
    this.flushed = flushed;
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    return next.startCall(new Guarded<>(call), headers);
  }

  /** A call that discards all messages after it is closed. */
  private final class Guarded<Q, P> extends SimpleForwardingServerCall<Q, P> {
    // Guarded by this.
    private boolean ended;

    Guarded(ServerCall<Q, P> call) {
      super(call);
    }

    @Override
    public synchronized void sendMessage(P message) {
      if (ended) {
        return;
      }
      if (message instanceof AppendEntriesReplyProto reply && isAheadOfDisk(reply)) {
        close(
            Status.UNAVAILABLE.withDescription(
                "entry " + reply.getMatchIndex() + " is not on disk yet"),
            new Metadata());
      } else {
        super.sendMessage(withDurableCommit(message));
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!ended) {
        ended = true;
        super.close(status, trailers);
      }
    }
  }

  private boolean isAheadOfDisk(AppendEntriesReplyProto reply) {
    return reply.getResult() == AppendResult.SUCCESS && reply.getMatchIndex() > flushedIndex(reply);
  }

  @SuppressWarnings("unchecked") // the result has the argument's class
  private <P> P withDurableCommit(P message) {
    if (!(message instanceof AppendEntriesReplyProto reply)) {
      return message;
    }
    long durable = flushedIndex(reply);
    return reply.getFollowerCommit() <= durable
        ? message
        : (P) reply.toBuilder().setFollowerCommit(durable).build();
  }

  private long flushedIndex(AppendEntriesReplyProto reply) {
    return flushed.applyAsLong(
        RaftGroupId.valueOf(reply.getServerReply().getRaftGroupId().getId()));
  }
}
