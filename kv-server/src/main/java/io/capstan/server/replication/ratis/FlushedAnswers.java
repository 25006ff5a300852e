package io.capstan.server.replication.ratis;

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
 * Lets no follower say that it has entries which it has yet to fsync.
 *
 * <p>Ratis 3.3.0 answers an append that it has seen before from memory: with success, also while
 * the entries are still on their way to the disk, and when they could not be written. Here such an
 * answer ends the stream instead, and the leader sends the entries again.
 *
 * <p>Ratis also reports a commit index that covers such entries. Peers remember that index, and
 * would take the node for an older copy of itself after a crash (protocols.md R4), so it is capped
 * here.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class FlushedAnswers implements ServerInterceptor {
  private final ToLongFunction<RaftGroupId> flushed;

  /**
   * Makes the guard of one server.
   *
   * @param flushed the last index that is on disk in the log of a group that is open here
   */
  FlushedAnswers(ToLongFunction<RaftGroupId> flushed) {
    this.flushed = flushed;
  }

  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    return next.startCall(new Guarded<>(call), headers);
  }

  /** A call; what is said on it after it was ended here goes nowhere. */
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
      if (message instanceof AppendEntriesReplyProto answer && ahead(answer)) {
        close(
            Status.UNAVAILABLE.withDescription(
                "entry " + answer.getMatchIndex() + " is not on disk yet"),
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

  private boolean ahead(AppendEntriesReplyProto answer) {
    return answer.getResult() == AppendResult.SUCCESS
        && answer.getMatchIndex() > flushedIndex(answer);
  }

  @SuppressWarnings("unchecked") // the result has the argument's class
  private <P> P withDurableCommit(P message) {
    if (!(message instanceof AppendEntriesReplyProto answer)) {
      return message;
    }
    long durable = flushedIndex(answer);
    return answer.getFollowerCommit() <= durable
        ? message
        : (P) answer.toBuilder().setFollowerCommit(durable).build();
  }

  private long flushedIndex(AppendEntriesReplyProto answer) {
    return flushed.applyAsLong(
        RaftGroupId.valueOf(answer.getServerReply().getRaftGroupId().getId()));
  }
}
