package io.capstan.server.frontend.http;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Clocks;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.grpc.netty.shaded.io.netty.handler.codec.http.TooLongHttpLineException;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/**
 * One request and its response, translated from and to Netty's messages. Confined to the event
 * loop.
 */
final class Exchange {
  private static final Pattern ABSOLUTE_FORM = Pattern.compile("(?i)^https?://[^/?]*");

  private final HttpRequest head;
  private final WebRequest request;
  private final HttpServer.Handler handler;
  private final int bodyBytesMax;
  private final BodyBuffer body = new BodyBuffer();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private HeaderDecision admission;
  private boolean inputAbandoned;

  Exchange(
      HttpRequest head,
      String address,
      List<X509Certificate> certificates,
      BodyReservation memory,
      int bodyBytesMax,
      HttpServer.Handler handler) {
    this.head = head;
    this.handler = handler;
    this.bodyBytesMax = bodyBytesMax;
    String[] target = originForm(head.uri()).split("\\?", 2);
    String query = target.length > 1 ? target[1] : "";
    this.request =
        new WebRequest(
            head.method().name(),
            target[0],
            query,
            headers(),
            address,
            certificates,
            memory,
            handler.count(head.method().name(), target[0]),
            ByteString.EMPTY);
    this.admission = admit();
  }

  private static String originForm(String uri) {
    return uri.startsWith("/") ? uri : ABSOLUTE_FORM.matcher(uri).replaceFirst("");
  }

  private HeaderDecision admit() {
    if (head.decoderResult().isFailure()) {
      return rejection(head.decoderResult().cause());
    }
    if (request.hasOtherValue("Transfer-Encoding", "chunked")) {
      return rejection(400, "The only supported Transfer-Encoding is chunked.");
    }
    try {
      var unused = PercentEncoding.decode(head.uri());
    } catch (IllegalArgumentException e) {
      return rejection(400, "The URL has a malformed escape. Write a percent sign as %25.");
    }
    try {
      return handler.admit(request);
    } catch (RuntimeException e) {
      return new HeaderDecision.Accepted(0, unused -> CompletableFuture.failedFuture(e));
    }
  }

  /** Returns true if the client waits for status 100, and its body is wanted. */
  boolean invitesBody() {
    return admission instanceof HeaderDecision.Accepted && HttpUtil.is100ContinueExpected(head);
  }

  /** Adds a part of the request, and returns true if no more will follow. */
  boolean add(HttpObject part) {
    if (part.decoderResult().isFailure()) {
      admission = rejection(part.decoderResult().cause());
      inputAbandoned = true;
    } else if (part instanceof HttpContent content) {
      keep(content.content());
    } else {
      inputAbandoned = HttpUtil.is100ContinueExpected(head) && !invitesBody();
    }
    return inputAbandoned || part instanceof LastHttpContent;
  }

  /**
   * Keeps the wanted bytes. The others are read and discarded, because closing early would reset
   * the connection, and the client would not see the error.
   */
  private void keep(ByteBuf bytes) {
    if (bytes.isReadable() && admission instanceof HeaderDecision.Accepted accepted) {
      int room = Math.min(bodyBytesMax, accepted.bodyBytes()) + 1 - body.size();
      int kept = Math.min(bytes.readableBytes(), room);
      if (request.memory().tryAdd(kept)) {
        body.write(ByteBufUtil.getBytes(bytes, bytes.readerIndex(), kept), 0, kept);
      } else {
        request.memory().subtract(body.size());
        body.reset();
        admission = rejection(429, "Too many large requests are in flight. Try again.");
      }
    }
  }

  boolean keepsAlive() {
    return !inputAbandoned && HttpUtil.isKeepAlive(head);
  }

  boolean acceptsChunks() {
    return !head.protocolVersion().equals(HttpVersion.HTTP_1_0);
  }

  /** Passes the request to its handler, unless it was refused. Never throws. */
  CompletableFuture<WebResponse> dispatch() {
    try {
      return admission instanceof HeaderDecision.Accepted accepted
          ? accepted.handler().handle(request.withBody(body.toByteString()))
          : CompletableFuture.completedFuture(((HeaderDecision.Refused) admission).response());
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  boolean waitsIndefinitely() {
    return handler.waitsIndefinitely(request);
  }

  /** Records the outcome of the request, unless the client has stopped waiting for it. */
  void answered(WebResponse response) {
    Failure failure = response.failure();
    if (failure == null && admission instanceof HeaderDecision.Refused) {
      failure = response.status() == 429 ? Failure.OVERLOADED : Failure.INVALID_ARGUMENT;
    }
    request.counted().answered(failure);
  }

  /** Records that the client has stopped waiting, unless the request has been answered. */
  void abandoned() {
    if (admission instanceof HeaderDecision.Refused refused) {
      answered(refused.response());
    } else {
      request.counted().abandoned();
    }
  }

  /** Releases the request's memory. Idempotent. */
  void end() {
    if (ended.complete(true)) {
      abandoned();
      request.memory().release();
    }
  }

  CompletableFuture<Boolean> ended() {
    return ended;
  }

  /** Returns the whole response, or only its head if the body is a stream. */
  HttpResponse encode(WebResponse response, boolean keepAlive) {
    HttpResponseStatus status = HttpResponseStatus.valueOf(response.status());
    HttpResponse message =
        response.stream().isPresent()
            ? new DefaultHttpResponse(HttpVersion.HTTP_1_1, status)
            : new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, wrap(response.body()));
    response.headers().forEach(message.headers()::set);
    message
        .headers()
        .set("Date", HttpDate.of(Clocks.system().instant()))
        .set("Connection", keepAlive ? "keep-alive" : "close");
    if (response.stream().isPresent()) {
      HttpUtil.setTransferEncodingChunked(message, acceptsChunks());
    } else if (!status.equals(HttpResponseStatus.NOT_MODIFIED)) {
      message.headers().setInt("Content-Length", response.body().size());
    }
    return message;
  }

  static ByteBuf wrap(ByteString bytes) {
    return Unpooled.wrappedBuffer(bytes.asReadOnlyByteBufferList().toArray(ByteBuffer[]::new));
  }

  private Map<String, List<String>> headers() {
    Map<String, List<String>> headers = new HashMap<>();
    for (Map.Entry<String, String> field : head.headers()) {
      String name = field.getKey().toLowerCase(Locale.ROOT);
      headers.computeIfAbsent(name, key -> new ArrayList<>()).add(field.getValue());
    }
    return headers;
  }

  private HeaderDecision rejection(Throwable cause) {
    if (cause instanceof TooLongHttpHeaderException) {
      return rejection(431, "The headers are too large: " + cause.getMessage());
    }
    if (cause instanceof TooLongHttpLineException) {
      return rejection(414, "The URL is too long: " + cause.getMessage());
    }
    return rejection(400, "The request is not valid HTTP/1.1.");
  }

  private HeaderDecision rejection(int status, String message) {
    return new HeaderDecision.Refused(handler.reject(request, status, message));
  }
}
