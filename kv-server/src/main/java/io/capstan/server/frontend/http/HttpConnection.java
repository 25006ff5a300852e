package io.capstan.server.frontend.http;

import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.transport.PeerCertificates;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client connection, which serves its requests one at a time and has a deadline unless it waits
 * for a streamed body or an indefinite response. Confined to the event loop.
 */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

  /**
   * The number of unanswered requests at which the connection takes no more, and closes after them.
   */
  private static final int PIPELINED_MAX = 16;

  /**
   * The wait after which the end of a client's input counts as a timeout in the metrics. TCP does
   * not distinguish a closed socket from a half-closed one, but clients half-close right after
   * sending.
   */
  private static final Duration HALF_CLOSE_WINDOW = Duration.ofMillis(50);

  private final Channel channel;
  private final String address;
  private final HttpLimits limits;
  private final ConnectionLimits connections;
  private final HttpServer.Handler handler;
  private final ConnectionDeadline deadline;

  // Completely received requests. The first one is being served.
  private final Queue<Exchange> unanswered = new ArrayDeque<>();
  private @Nullable Exchange receiving;
  private @Nullable SSLSession session;
  private List<X509Certificate> certificates = List.of();
  private CompletableFuture<WebResponse> response = new CompletableFuture<>();
  private @Nullable StreamWriter stream;
  private volatile boolean serving;
  private long servingSinceNanos;
  private boolean halfClosed;
  private boolean reused;
  private boolean inputEnded;

  HttpConnection(
      Channel channel,
      String address,
      HttpLimits limits,
      ConnectionLimits connections,
      HttpServer.Handler handler) {
    this.channel = channel;
    this.address = address;
    this.limits = limits;
    this.connections = connections;
    this.handler = handler;
    this.deadline = new ConnectionDeadline(channel.eventLoop(), Ticker.system(), this::abort);
  }

  String address() {
    return address;
  }

  /**
   * Closes the socket immediately. Skips the TLS handler, which would wait for the client to read.
   */
  void abort() {
    ChannelHandlerContext socket = channel.pipeline().firstContext();
    if (socket != null && channel.isOpen()) {
      var unused = socket.close();
    }
  }

  /** Returns true if a request waits for its response or is receiving it. Thread-safe. */
  boolean isServing() {
    return serving;
  }

  /** Ends a stream, and completes when the current request has been answered. Thread-safe. */
  CompletableFuture<Boolean> drain() {
    return CompletableFuture.completedFuture(true)
        .thenComposeAsync(
            unused -> {
              Optional.ofNullable(stream).ifPresent(StreamWriter::finish);
              Exchange current = unanswered.isEmpty() ? receiving : unanswered.element();
              return current == null || current.waitsIndefinitely()
                  ? CompletableFuture.completedFuture(true)
                  : current.ended();
            },
            channel.eventLoop());
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    if (channel.isOpen()) {
      deadline.set(limits.request());
      connections.opened(this);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    deadline.clear();
    response.cancel(false);
    Optional.ofNullable(stream).ifPresent(writer -> writer.close(false));
    Optional.ofNullable(receiving).ifPresent(Exchange::end);
    unanswered.forEach(Exchange::end);
    connections.closed(this);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
    if (inputEnded || !channel.isActive()) {
      pauseInput(); // The codec keeps state for every request it decodes.
      return;
    }
    if (part instanceof HttpRequest head) {
      begin(head);
    }
    Exchange exchange = receiving;
    if (exchange != null && channel.isActive() && exchange.add(part)) {
      receiving = null;
      enqueue(exchange);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputEnded = true; // A client such as nc still waits for its response.
      halfClosed = true;
      if (unanswered.isEmpty()) {
        abort();
      } else if (stream != null) {
        stream.finish();
      } else if (Ticker.system().nanos() - servingSinceNanos > HALF_CLOSE_WINDOW.toNanos()) {
        unanswered.forEach(Exchange::abandoned);
      }
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("Closing the HTTP connection from {}", address, cause);
    abort();
  }

  private void begin(HttpRequest head) {
    Exchange exchange =
        new Exchange(
            head,
            address,
            certificates(),
            connections.newReservation(),
            limits.bodyBytes(),
            handler);
    receiving = exchange;
    if (!unanswered.isEmpty()) {
      pauseInput(); // Backpressure for pipelined requests.
      return;
    }
    if (reused) {
      deadline.set(limits.request());
    }
    if (exchange.invitesBody()) {
      var unused =
          channel.writeAndFlush(
              new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
  }

  /** Stops reading, or aborts if a request has no deadline and its client could leave unnoticed. */
  private void pauseInput() {
    channel.config().setAutoRead(false);
    if (Stream.concat(unanswered.stream(), Stream.ofNullable(receiving))
        .anyMatch(Exchange::waitsIndefinitely)) {
      abort();
    }
  }

  /**
   * Returns the client's chain. It is cached, because TLS reports its absence with an exception.
   */
  @SuppressWarnings("ReferenceEquality") // sessions with the same ID are equal
  private List<X509Certificate> certificates() {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null && tls.engine().getSession() != session) {
      session = tls.engine().getSession();
      certificates = PeerCertificates.of(session);
    }
    return certificates;
  }

  private void enqueue(Exchange exchange) {
    unanswered.add(exchange);
    inputEnded = !exchange.keepsAlive() || unanswered.size() == PIPELINED_MAX;
    if (unanswered.size() == 1) {
      serveNext();
    }
  }

  private void serveNext() {
    deadline.set(limits.response());
    serving = true;
    connections.used(this);
    response = unanswered.element().dispatch();
    servingSinceNanos = Ticker.system().nanos();
    if (unanswered.element().waitsIndefinitely()) {
      deadline.clear();
    }
    Futures.onCompletionAsync(
        response,
        channel.eventLoop(),
        (result, failure) -> {
          if (channel.isActive()) {
            sendOrAbort(failure == null ? result : internalError(failure));
          } else if (failure == null) {
            result.stream().ifPresent(BodyStream::close);
          }
        });
  }

  private WebResponse internalError(Throwable failure) {
    LOG.error("Failed to serve an HTTP request from {}", address, failure);
    return WebResponse.text(500, "Internal error. See the server log for details.\n")
        .withFailure(Failure.INTERNAL);
  }

  private void sendOrAbort(WebResponse result) {
    try {
      send(result);
    } catch (RuntimeException bug) {
      abort();
      throw bug;
    }
  }

  private void send(WebResponse result) {
    response = new CompletableFuture<>(); // An idle connection must not retain the body.
    Exchange exchange = unanswered.element();

    if (!deadline.isSet()) {
      deadline.set(limits.response());
    }
    boolean keepAlive =
        (!inputEnded || unanswered.size() > 1)
            && !connections.isDraining()
            && (result.stream().isEmpty() || exchange.acceptsChunks());
    HttpObject message;
    try {
      message = exchange.encode(result, keepAlive);
    } catch (RuntimeException bug) {
      result.stream().ifPresent(BodyStream::close);
      result = internalError(bug);
      message = exchange.encode(result, keepAlive);
    }
    exchange.answered(result);
    if (result.stream().isPresent()) {
      stream(message, result.stream().get(), keepAlive);
      return;
    }
    ChannelFuture write = channel.writeAndFlush(message);
    if (!write.isDone()) {
      connections.sending(this, result.body().size());
    }
    var unused = write.addListener(done -> sent(done.isSuccess(), keepAlive));
  }

  private void stream(HttpObject head, BodyStream body, boolean keepAlive) {
    deadline.clear();
    StreamWriter writer =
        new StreamWriter(channel, body, limits.response(), success -> sent(success, keepAlive));
    stream = writer;
    writer.start(head);
    if (halfClosed || connections.isDraining()) {
      writer.finish();
    }
  }

  private void sent(boolean success, boolean keepAlive) {
    connections.sent(this);
    unanswered.remove().end();
    stream = null;
    serving = false;
    reused = true;
    if (!success) {
      abort();
    } else if (!keepAlive || (inputEnded && unanswered.isEmpty())) {
      inputEnded = true;
      var unused = channel.close();
    } else if (!unanswered.isEmpty()) {
      serveNext();
    } else {
      deadline.set(receiving == null ? limits.idle() : limits.request());
      channel.config().setAutoRead(true);
    }
  }
}
