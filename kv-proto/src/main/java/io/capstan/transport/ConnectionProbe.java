package io.capstan.transport;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import io.grpc.netty.shaded.io.netty.handler.timeout.IdleStateEvent;
import io.grpc.netty.shaded.io.netty.handler.timeout.IdleStateHandler;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A detector of connections that a firewall or NAT has dropped without a reset.
 *
 * <p>After a second without inbound bytes, it sends an empty SETTINGS frame, which every HTTP/2
 * peer must acknowledge. Pings cannot be used: gRPC sends them at most every 10 s, and servers
 * disconnect clients that ping too often.
 *
 * <p>If the silence continues, it opens a trial connection to the same address. The silent
 * connection is closed only if the peer answers the trial, and still sends nothing for another
 * second. A paused or overloaded peer answers neither, and so keeps its connection and its calls.
 *
 * <p>Must be the first handler of its pipeline. Confined to the connection's event loop.
 */
final class ConnectionProbe extends IdleStateHandler {
  /** The time after which a trial is replaced, because it may have been dropped too. */
  private static final int TRIAL_SECONDS = 2;

  private static final int LONG_SILENCE_SECONDS = 16;

  private final Supplier<ManagedChannel> trials;
  private @Nullable ManagedChannel trial;
  private boolean trialAnswered;

  /** A count of idle events, so that a pause of this process adds only one. */
  private int silentSeconds;

  /**
   * Creates a detector. {@code trials} creates channels to the same address, without a detector.
   */
  ConnectionProbe(Supplier<ManagedChannel> trials) {
    super(/* readerIdleTimeSeconds= */ 1, 0, 0);
    this.trials = trials;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
    silentSeconds = 0;
    endTrial();
    super.channelRead(context, bytes);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    endTrial();
    super.channelInactive(context);
  }

  @Override
  protected void channelIdle(ChannelHandlerContext context, IdleStateEvent event) {
    if (++silentSeconds == 1) {
      sendProbe(context);
    } else if (trialAnswered) {
      drop(context);
    } else if (trial != null && trial.getState(false) == ConnectivityState.READY) {
      trialAnswered = true;
    } else if (startsTrial()) {
      endTrial();
      trial = trials.get();
      var unused = trial.getState(/* requestConnection= */ true);
    }
  }

  /** Trials become rare in a long silence, so that they do not fill a paused peer's backlog. */
  private boolean startsTrial() {
    return silentSeconds
            % (silentSeconds < LONG_SILENCE_SECONDS ? TRIAL_SECONDS : LONG_SILENCE_SECONDS)
        == 0;
  }

  /** Sends nothing during the TLS handshake, in which the peer owes a response anyway. */
  private static void sendProbe(ChannelHandlerContext socket) {
    ChannelHandlerContext http2 = socket.pipeline().context(Http2ConnectionHandler.class);
    if (http2 != null && http2.handler() instanceof Http2ConnectionHandler handler) {
      var unused = handler.encoder().writeSettings(http2, new Http2Settings(), http2.newPromise());
      http2.flush();
    }
  }

  private void drop(ChannelHandlerContext socket) {
    socket.fireExceptionCaught(
        Status.UNAVAILABLE
            .withDescription(
                "the connection was silent for %d s, although the node accepts new connections"
                    .formatted(silentSeconds))
            .asException());
    var unused = socket.close(); // gRPC's graceful close would wait for the peer
  }

  private void endTrial() {
    if (trial != null) {
      trial.shutdownNow();
      trial = null;
      trialAnswered = false;
    }
  }
}
