package io.capstan.server.strong.raft.transport;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.RaftMessage.Kind;
import io.capstan.runtime.Futures;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.Nullable;

/**
 * A call from a peer that uses the {@link LegacyProtocol}. Replies are sent in the order of their
 * requests, and a failed request ends the call. Confined to the {@link RaftLoop}.
 */
final class LegacyInboundCall extends ServerCall.Listener<ByteString> {
  /** The limit on unanswered requests. Ratis keeps sending to a follower whose disk has stalled. */
  private static final int REQUESTS_MAX = 16;

  private final Kind kind;
  private final ServerCall<ByteString, ByteString> call;
  private final RaftHandler handler;
  private final RaftLoop loop;
  private final ReadCredits credits;
  private final Deque<CompletableFuture<ByteString>> replies = new ArrayDeque<>();
  private @Nullable RaftPeerId leader;
  private boolean halfClosed;
  private boolean ended;

  LegacyInboundCall(
      Kind kind, ServerCall<ByteString, ByteString> call, RaftHandler handler, RaftLoop loop) {
    this.kind = kind;
    this.call = call;
    this.handler = handler;
    this.loop = loop;
    this.credits = new ReadCredits(call);
    call.sendHeaders(new Metadata());
    call.request(REQUESTS_MAX);
  }

  @Override
  public void onMessage(ByteString request) {
    if (ended) {
      return;
    }
    try {
      CompletableFuture<ByteString> reply = handle(RaftMethod.of(kind), request);
      replies.add(reply);
      Futures.onCompletionAsync(reply, loop, (body, failure) -> sendReplies(failure));
    } catch (IOException e) {
      end(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
    }
  }

  private <Q, R> CompletableFuture<ByteString> handle(RaftMethod<Q, R> method, ByteString bytes)
      throws IOException {
    Q request = method.requests().decode(RequestLimits.checked(method.kind(), bytes));
    if (leader == null && request instanceof AppendEntriesRequestProto append) {
      leader = RaftPeerId.valueOf(append.getServerRequest().getRequestorId());
    }
    return method.handle(handler, request).thenApply(method.replies()::encode);
  }

  private void sendReplies(@Nullable Throwable failure) {
    while (!ended && !replies.isEmpty() && JavaUtils.isCompletedNormally(replies.getFirst())) {
      call.sendMessage(replies.removeFirst().join());
      loop.execute(credits::add);
    }
    if (failure != null) {
      Status status = Status.fromThrowable(failure);
      end(status.getDescription() == null ? status.withDescription(failure.toString()) : status);
    } else if (halfClosed && replies.isEmpty()) {
      end(Status.OK);
    }
  }

  private void end(Status status) {
    if (!ended) {
      ended = true;
      call.close(status, new Metadata());
    }
  }

  @Override
  public void onReady() {
    loop.execute(credits::grantIfWritable);
  }

  @Override
  public void onHalfClose() {
    halfClosed = true;
    reportHangUp();
    sendReplies(null);
  }

  @Override
  public void onCancel() {
    ended = true;
    reportHangUp();
  }

  private void reportHangUp() {
    if (leader != null) {
      handler.leaderHungUp(leader);
    }
  }
}
