package io.capstan.server.strong.raft.transport;

import io.capstan.peer.v1.RaftMessage;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;

/** A request that awaits its reply. */
record RaftCall<Q, R>(
    RaftMethod<Q, R> method,
    Q request,
    Priority priority,
    long startNanos,
    CompletableFuture<RaftReply<R>> reply) {

  RaftMessage toMessage(long id) {
    return RaftMessage.newBuilder()
        .setId(id)
        .setKind(method.kind())
        .setBackground(priority == Priority.BACKGROUND)
        .setBody(method.requests().encode(request))
        .build();
  }

  void complete(RaftMessage message) {
    if (message.hasError()) {
      fail(new IOException(message.getError()));
      return;
    }
    try {
      reply.complete(
          new RaftReply<>(
              method.replies().decode(message.getBody()),
              message.getHasReaders(),
              message.getUnfitToLead()));
    } catch (IOException e) {
      fail(e);
    }
  }

  /** Returns true for a vote, which waits for the voter's disk. The candidate sets its timeout. */
  boolean isVote() {
    return request instanceof RequestVoteRequestProto vote && !vote.getPreVote();
  }

  /** Returns the size of an append, or 0 for another request. */
  int appendBytes() {
    return request instanceof AppendEntriesRequestProto append ? append.getSerializedSize() : 0;
  }

  void fail(Throwable cause) {
    reply.completeExceptionally(cause);
  }
}
