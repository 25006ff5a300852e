package io.capstan.server.strong.raft.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.RaftFrame;
import io.capstan.peer.v1.RaftMessage;
import io.capstan.runtime.Futures;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.JavaUtils;
import org.jspecify.annotations.Nullable;

/**
 * The receiving side of a peer's {@link RaftConnection}. Its callbacks run on the {@link RaftLoop}.
 */
final class InboundStream extends ServerCall.Listener<InputStream> {
  /** The time for which the replies to periodic heartbeats are collected into one frame. */
  private static final long BACKGROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The number of frames that are still read once the replies have backed up. */
  private static final int FRAMES_AHEAD = 4;

  private final ServerCall<?, RaftFrame> call;
  private final RaftHandler handler;
  private final RaftLoop loop;
  private final ReadCredits credits;
  private final Outbox outbox;

  // Filled by any thread, without waking the loop, while collecting is true.
  private final Queue<RaftMessage> collected = new ConcurrentLinkedQueue<>();
  private volatile boolean collecting;

  private @Nullable RaftPeerId leader;
  private boolean refused;

  InboundStream(ServerCall<?, RaftFrame> call, RaftHandler handler, RaftLoop loop) {
    this.call = call;
    this.handler = handler;
    this.loop = loop;
    this.credits = new ReadCredits(call);
    this.outbox = new Outbox(loop, call::sendMessage);
    call.sendHeaders(ReceiveProgress.report(outbox::sendEmptyFrame));
    call.request(FRAMES_AHEAD);
  }

  @Override
  public void onMessage(InputStream frame) {
    if (refused) {
      return;
    }
    try {
      onFrame(RequestLimits.parseFrame(frame));
    } catch (CapstanException refusal) {
      refused = true;
      outbox.close();
      call.close(GrpcErrors.toStatus(refusal.error()).getStatus(), new Metadata());
    }
  }

  private void onFrame(RaftFrame frame) {
    credits.add();
    for (RaftMessage message : frame.getMessagesList()) {
      if (message.getBackground() && !collecting) {
        collecting = true;
        var unused = loop.schedule(this::sendCollected, BACKGROUND_NANOS);
      }
      RaftMessage.Builder reply = RaftMessage.newBuilder().setId(message.getId());
      try {
        handle(RaftMethod.of(message.getKind()), message, reply);
      } catch (IOException | RuntimeException e) {
        outbox.send(reply.setError(e.toString()).build());
      }
    }
  }

  private <Q, R> void handle(
      RaftMethod<Q, R> method, RaftMessage message, RaftMessage.Builder reply) throws IOException {
    Q request = method.requests().decode(RequestLimits.checked(method.kind(), message.getBody()));
    if (request instanceof AppendEntriesRequestProto append) {
      RaftRpcRequestProto header = append.getServerRequest();
      reply.setHasReaders(handler.hasReaders(header.getRaftGroupId()));
      reply.setUnfitToLead(handler.isUnfitToLead(header.getRaftGroupId()));
      leader = leader == null ? RaftPeerId.valueOf(header.getRequestorId()) : leader;
    }
    boolean background = message.getBackground();
    Futures.onCompletion(
        method.handle(handler, request),
        (result, failure) -> {
          if (failure == null) {
            reply.setBody(method.replies().encode(result));
          } else {
            reply.setError(JavaUtils.unwrapCompletionException(failure).toString());
          }
          send(reply.build(), background);
        });
  }

  /** Queues a reply. Called by any thread. */
  private void send(RaftMessage reply, boolean background) {
    if (!background) {
      loop.execute(() -> outbox.send(reply));
      return;
    }
    collected.add(reply);
    if (!collecting) {
      loop.execute(this::sendCollected);
    }
  }

  private void sendCollected() {
    collecting = false;
    for (RaftMessage reply = collected.poll(); reply != null; reply = collected.poll()) {
      outbox.send(reply);
    }
  }

  @Override
  public void onReady() {
    loop.execute(credits::grantIfWritable);
  }

  @Override
  public void onHalfClose() {
    onCancel();
    if (!refused) {
      call.close(Status.OK, new Metadata());
    }
  }

  @Override
  public void onCancel() {
    outbox.close();
    if (leader != null) {
      handler.leaderHungUp(leader);
    }
  }
}
