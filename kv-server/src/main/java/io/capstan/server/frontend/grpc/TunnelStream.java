package io.capstan.server.frontend.grpc;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.server.security.Caller;
import io.capstan.transport.HostLookup;
import io.capstan.transport.TunnelFrames;
import io.capstan.v1.TunnelFrame;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.proxy.HttpProxyHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One tunnel, which copies bytes between a client's call and a socket to a member. Each side is
 * read only while the other accepts data. Thread-safe; all state is confined to the socket's event
 * loop.
 */
final class TunnelStream implements StreamObserver<TunnelFrame> {
  private static final int CONNECT_SECONDS = 2;

  private final TunnelService service;
  private final Caller caller;
  private final EventLoop eventLoop;
  private final ServerCallStreamObserver<TunnelFrame> client;
  private final TunnelFrames frames = new TunnelFrames();
  private @Nullable Channel socket;
  private boolean connected;
  private boolean running;

  TunnelStream(
      TunnelService service,
      Caller caller,
      EventLoop eventLoop,
      ServerCallStreamObserver<TunnelFrame> client) {
    this.service = service;
    this.caller = caller;
    this.eventLoop = eventLoop;
    this.client = client;
    client.disableAutoRequest();
    client.setOnReadyHandler(() -> execute(this::readIfReady));
    client.setOnCancelHandler(this::onCompleted);
  }

  void start() {
    eventLoop.execute(() -> {
      running = true;
      client.request(1);
    });
    var unused = eventLoop.schedule(this::endUnlessConnected, CONNECT_SECONDS, TimeUnit.SECONDS);
  }

  private void endUnlessConnected() {
    if (!connected) {
      end(unavailable("no connection within " + CONNECT_SECONDS + " s"));
    }
  }

  @Override
  public void onNext(TunnelFrame frame) {
    execute(() -> {
      if (socket == null) {
        resolve(frame.getAddress());
      } else {
        after(socket.writeAndFlush(frames.unwrap(frame)), () -> client.request(1));
      }
    });
  }

  @Override
  public void onError(Throwable broken) {
    onCompleted();
  }

  @Override
  public void onCompleted() {
    abort(unavailable("the client closed the tunnel"));
  }

  void abort(Throwable cause) {
    execute(() -> end(cause));
  }

  private void resolve(String address) {
    Futures.onCompletion(
        HostLookup.of(service.destinationOf(address)),
        (found, failure) -> {
          if (found == null) {
            abort(Futures.unwrap(Objects.requireNonNull(failure)));
          } else {
            execute(() -> after(connect(found), () -> confirm(address)));
          }
        });
  }

  private Future<?> connect(HostLookup found) {
    var opened = new NioSocketChannel();
    socket = opened;
    opened.config().setAutoRead(false);
    Optional<HttpProxyHandler> proxy = found.proxy().map(HttpProxyHandler::new);
    proxy.ifPresent(opened.pipeline()::addLast);
    opened.pipeline().addLast(new FromMember());
    var unused = eventLoop.register(opened); // completes at once on the event loop
    Future<?> connecting = opened.connect(found.target());
    if (proxy.isEmpty()) {
      return connecting;
    }
    return proxy.get().connectFuture();
  }

  private void confirm(String address) {
    service.audit(caller, address);
    connected = true;
    client.onNext(TunnelFrame.getDefaultInstance());
    client.request(1);
    readIfReady();
  }

  private void readIfReady() {
    if (connected && client.isReady()) {
      Objects.requireNonNull(socket).read();
    }
  }

  private final class FromMember extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      while (bytes.isReadable()) {
        int size = Math.min(bytes.readableBytes(), TunnelFrames.DATA_BYTES_MAX);
        TunnelFrame frame = frames.wrap(ByteString.copyFrom(bytes.readSlice(size).nioBuffer()));
        execute(() -> client.onNext(frame)); // queued, so that it follows the confirmation
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      execute(TunnelStream.this::readIfReady);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      abort(unavailable("the member closed the connection"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      abort(cause);
    }
  }

  private void after(Future<?> step, Runnable next) {
    var unused =
        step.addListener(done -> execute(done.isSuccess() ? next : () -> end(done.cause())));
  }

  private void execute(Runnable task) {
    try {
      eventLoop.execute(() -> runUnlessEnded(task));
    } catch (RejectedExecutionException stopped) {
      // The service has ended all tunnels.
    }
  }

  private void runUnlessEnded(Runnable task) {
    try {
      if (running) {
        task.run();
      }
    } catch (RuntimeException failure) {
      end(failure);
    }
  }

  private void end(Throwable cause) {
    if (!running) {
      return;
    }
    running = false;
    service.ended(this, caller);
    if (socket != null) {
      var unused = socket.close();
    }
    CapstanException reason =
        cause instanceof CapstanException known
            ? known
            : unavailable(Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
    client.onError(GrpcErrors.toStatus(reason.error()));
  }

  private static CapstanException unavailable(String reason) {
    return CapstanException.of(Failure.UNAVAILABLE, reason);
  }
}
