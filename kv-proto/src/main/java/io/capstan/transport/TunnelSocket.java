package io.capstan.transport;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.v1.TunnelFrame;
import io.capstan.v1.TunnelGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.AbstractChannel;
import io.grpc.netty.shaded.io.netty.channel.ChannelConfig;
import io.grpc.netty.shaded.io.netty.channel.ChannelMetadata;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundBuffer;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.DefaultChannelConfig;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A Netty channel that carries its bytes over a {@code Tunnel.Connect} call.
 *
 * <p>It fails like a TCP socket, because callers derive outcomes from that: with a {@link
 * ConnectException} while nothing has been sent, and with a plain {@link IOException} afterward.
 * The HTTP/2 flow control inside the tunnel bounds its buffers. Confined to its event loop.
 */
final class TunnelSocket extends AbstractChannel {
  /** The placeholder for both ends, which keeps gRPC from resolving the member's name. */
  static final InetSocketAddress ADDRESS = InetSocketAddress.createUnresolved("tunnel", 1);

  /** Longer than the relaying node's own timeout, whose error says more. */
  private static final int CONNECT_SECONDS = 3;

  private static final ChannelMetadata METADATA = new ChannelMetadata(false);

  private final String hostPort;
  private final Channel via;
  private final TunnelFrames frames = new TunnelFrames();
  private final ChannelConfig config =
      new DefaultChannelConfig(this) {
        @Override
        public <T> boolean setOption(ChannelOption<T> option, T value) {
          return option.equals(ChannelOption.SO_KEEPALIVE) || super.setOption(option, value);
        }
      };

  private @Nullable ClientCall<TunnelFrame, TunnelFrame> call;
  private @Nullable ChannelPromise connecting;
  private volatile boolean connected;
  private volatile boolean closed;

  TunnelSocket(String hostPort, Channel via) {
    super(null);
    this.hostPort = hostPort;
    this.via = via;
  }

  @Override
  protected AbstractUnsafe newUnsafe() {
    return new AbstractUnsafe() {
      @Override
      public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
        if (ensureOpen(promise)) {
          start(promise);
        }
      }
    };
  }

  private void start(ChannelPromise promise) {
    connecting = promise;
    Runnable expire =
        () -> fail(CapstanException.of(Failure.DEADLINE_EXCEEDED, "no response in time"));
    var timeout = eventLoop().schedule(expire, CONNECT_SECONDS, TimeUnit.SECONDS);
    var unused = promise.addListener(done -> timeout.cancel(false));
    call = via.newCall(TunnelGrpc.getConnectMethod(), CallOptions.DEFAULT);
    call.start(new Inbound(), new Metadata());
    call.sendMessage(TunnelFrame.newBuilder().setAddress(hostPort).build());
    call.request(1);
  }

  private final class Inbound extends ClientCall.Listener<TunnelFrame> {
    @Override
    public void onMessage(TunnelFrame frame) {
      whileOpen(() -> receive(frame));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      whileOpen(() -> fail(GrpcErrors.fromStatus(status.asException(trailers))));
    }

    private void whileOpen(Runnable task) {
      try {
        eventLoop()
            .execute(() -> {
              if (!closed) {
                task.run();
              }
            });
      } catch (RejectedExecutionException stopped) {
        // The factory has closed all its channels.
      }
    }
  }

  private void receive(TunnelFrame frame) {
    Objects.requireNonNull(call).request(1);
    if (!connected) {
      connected = true;
      Objects.requireNonNull(connecting).trySuccess();
      pipeline().fireChannelActive();
      return;
    }
    try {
      pipeline().fireChannelRead(frames.unwrap(frame)).fireChannelReadComplete();
    } catch (CapstanException malformed) {
      fail(malformed);
    }
  }

  private void fail(CapstanException cause) {
    String message = cause.error().getMessage();
    if (connected) {
      // The cause is omitted: its code may be definite, but calls in the tunnel may have run.
      pipeline().fireExceptionCaught(new IOException("the tunnel ended: " + message));
    } else {
      Objects.requireNonNull(connecting)
          .tryFailure(
              new ConnectException(message).initCause(cause.failure().definite() ? cause : null));
    }
    unsafe().close(voidPromise());
  }

  @Override
  protected void doWrite(ChannelOutboundBuffer pending) {
    while (!pending.isEmpty() && !closed) {
      ByteString data = ByteString.EMPTY;
      while (data.size() < TunnelFrames.DATA_BYTES_MAX && !pending.isEmpty()) {
        ByteBuf next = (ByteBuf) pending.current();
        int size = Math.min(next.readableBytes(), TunnelFrames.DATA_BYTES_MAX - data.size());
        data = data.concat(ByteString.copyFrom(next.readSlice(size).nioBuffer()));
        if (!next.isReadable()) {
          pending.remove();
        }
      }
      if (!data.isEmpty() && !closed) {
        Objects.requireNonNull(call).sendMessage(frames.wrap(data));
      }
    }
  }

  @Override
  protected void doClose() {
    closed = true;
    if (call != null) {
      call.cancel("the tunnel is closed", null);
      Objects.requireNonNull(connecting).tryFailure(new ConnectException("the tunnel is closed"));
    }
  }

  @Override
  protected void doDisconnect() {
    doClose();
  }

  @Override
  protected void doBeginRead() {}

  @Override
  protected void doBind(SocketAddress local) {
    throw new UnsupportedOperationException("a tunnel has no local address");
  }

  @Override
  protected boolean isCompatible(EventLoop loop) {
    return true;
  }

  @Override
  protected SocketAddress localAddress0() {
    return ADDRESS;
  }

  @Override
  protected SocketAddress remoteAddress0() {
    return ADDRESS;
  }

  @Override
  public ChannelConfig config() {
    return config;
  }

  @Override
  public boolean isOpen() {
    return !closed;
  }

  @Override
  public boolean isActive() {
    return connected && !closed;
  }

  @Override
  public ChannelMetadata metadata() {
    return METADATA;
  }
}
