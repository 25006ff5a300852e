package io.capstan.server.http;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client connection, which serves its requests one at a time and always has a deadline.
 * Confined to the event loop.
 */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

  /**
   * The number of unanswered requests at which the connection takes no more, and closes after them.
   */
  private static final int PIPELINED_MAX = 16;

  private final Channel channel;
  private final String address;
  private final HttpLimits limits;
  private final OpenConnections connections;
  private final HttpServer.Handler handler;

  // Completely received requests. The first one is being served.
  private final Queue<Exchange> unanswered = new ArrayDeque<>();
  private @Nullable Exchange receiving;
  private Future<?> deadline = new CompletableFuture<>();
  private CompletableFuture<Response> response = new CompletableFuture<>();
  private boolean reused;
  private boolean inputEnded;

  HttpConnection(
      Channel channel,
      String address,
      HttpLimits limits,
      OpenConnections connections,
      HttpServer.Handler handler) {
    this.channel = channel;
    this.address = address;
    this.limits = limits;
    this.connections = connections;
    this.handler = handler;
  }

  String address() {
    return address;
  }

  /**
   * Closes the socket immediately. Skips the TLS handler, which would wait for the client to read.
   */
  void abort() {
    if (channel.isOpen()) {
      var unused = channel.pipeline().firstContext().close();
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    abortAfter(limits.request());
    connections.opened(this);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    deadline.cancel(false);
    response.cancel(false);
    connections.closed(this);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
    if (inputEnded || !channel.isActive()) {
      channel.config().setAutoRead(false); // The codec keeps state for every request it decodes.
      return;
    }
    if (part instanceof HttpRequest head) {
      begin(head);
    }
    Exchange exchange = receiving;
    if (exchange != null && exchange.add(part)) {
      receiving = null;
      enqueue(exchange);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputEnded = true; // A client such as nc still waits for its response.
      if (unanswered.isEmpty()) {
        abort();
      }
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("Closing the HTTP connection from {}", address, cause);
    abort();
  }

  private void begin(HttpRequest head) {
    receiving = new Exchange(head, limits.bodyBytes());
    if (!unanswered.isEmpty()) {
      channel.config().setAutoRead(false); // Backpressure for pipelined requests.
      return;
    }
    if (reused) {
      abortAfter(limits.request());
    }
    if (HttpUtil.is100ContinueExpected(head)) {
      var unused =
          channel.writeAndFlush(
              new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
  }

  private void enqueue(Exchange exchange) {
    unanswered.add(exchange);
    inputEnded = !exchange.keepsAlive() || unanswered.size() == PIPELINED_MAX;
    if (unanswered.size() == 1) {
      serveNext();
    }
  }

  private void serveNext() {
    abortAfter(limits.response());
    connections.used(this);
    response = unanswered.element().dispatch(handler, address);
    var unused =
        response.whenCompleteAsync(
            (result, failure) -> {
              if (channel.isActive()) {
                send(failure == null ? result : internalError(failure));
              }
            },
            channel.eventLoop());
  }

  private Response internalError(Throwable failure) {
    LOG.error("Failed to serve an HTTP request from {}", address, failure);
    return Response.text(500, "Internal error. See the server log for details.\n");
  }

  private void send(Response result) {
    response = new CompletableFuture<>(); // An idle connection must not retain the body.
    boolean keepAlive = !inputEnded || unanswered.size() > 1;
    ChannelFuture write = channel.writeAndFlush(unanswered.element().encode(result, keepAlive));
    if (!write.isDone()) {
      connections.sending(this, result.body().size());
    }
    var unused = write.addListener(done -> sent(done.isSuccess()));
  }

  private void sent(boolean success) {
    connections.sent(this);
    unanswered.remove();
    reused = true;
    if (!success) {
      abort();
    } else if (!unanswered.isEmpty()) {
      serveNext();
    } else if (inputEnded) {
      var unused = channel.close();
    } else {
      abortAfter(receiving == null ? limits.idle() : limits.request());
      channel.config().setAutoRead(true);
    }
  }

  private void abortAfter(Duration timeout) {
    deadline.cancel(false);
    deadline = channel.eventLoop().schedule(this::abort, timeout.toNanos(), TimeUnit.NANOSECONDS);
  }
}
