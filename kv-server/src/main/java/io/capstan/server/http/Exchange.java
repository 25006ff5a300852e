package io.capstan.server.http;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Clocks;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.handler.codec.DateFormatter;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.grpc.netty.shaded.io.netty.handler.codec.http.TooLongHttpLineException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One request and its response, translated from and to Netty's messages. Confined to the event
 * loop.
 */
final class Exchange {
  private final HttpRequest head;
  private final int bodyBytesMax;
  private final ByteString.Output body = ByteString.newOutput();
  private @Nullable Throwable malformed;

  Exchange(HttpRequest head, int bodyBytesMax) {
    this.head = head;
    this.bodyBytesMax = bodyBytesMax;
  }

  /** Adds a part of the request, and returns true if no more will follow. */
  boolean add(HttpObject part) {
    malformed = part.decoderResult().cause();
    if (part instanceof HttpContent content) {
      // The excess is read and discarded. Closing early would reset the connection, and the client
      // would not see the error.
      ByteBuf bytes = content.content();
      int kept = Math.min(bytes.readableBytes(), bodyBytesMax + 1 - body.size());
      body.write(ByteBufUtil.getBytes(bytes, bytes.readerIndex(), kept), 0, kept);
    }
    return malformed != null || part instanceof LastHttpContent;
  }

  boolean keepsAlive() {
    return malformed == null && HttpUtil.isKeepAlive(head);
  }

  /** Passes the request to the handler, unless it is malformed. Never throws. */
  CompletableFuture<Response> dispatch(HttpServer.Handler handler, String address) {
    if (malformed != null) {
      return CompletableFuture.completedFuture(rejection(malformed));
    }
    try {
      String path = Objects.requireNonNullElse(new URI(head.uri()).getPath(), "");
      return handler.handle(
          new Request(head.method().name(), path, headers(), address, body.toByteString()));
    } catch (URISyntaxException e) {
      return CompletableFuture.completedFuture(rejection(e));
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  FullHttpResponse encode(Response response, boolean keepAlive) {
    FullHttpResponse message =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(response.status()),
            Unpooled.wrappedBuffer(response.body().toByteArray()));
    response.headers().forEach(message.headers()::set);
    message
        .headers()
        .set("Date", DateFormatter.format(Date.from(Clocks.system().instant())))
        .set("Connection", keepAlive ? "keep-alive" : "close")
        .setInt("Content-Length", response.body().size());
    return message;
  }

  private Map<String, List<String>> headers() {
    Map<String, List<String>> headers = new HashMap<>();
    for (Map.Entry<String, String> field : head.headers()) {
      String name = field.getKey().toLowerCase(Locale.ROOT);
      headers.computeIfAbsent(name, key -> new ArrayList<>()).add(field.getValue());
    }
    return headers;
  }

  private static Response rejection(Throwable cause) {
    if (cause instanceof TooLongHttpHeaderException) {
      return Response.text(431, "The headers are too large: " + cause.getMessage() + "\n");
    }
    if (cause instanceof TooLongHttpLineException) {
      return Response.text(414, "The URL is too long: " + cause.getMessage() + "\n");
    }
    return Response.text(400, "The request is not valid HTTP/1.1.\n");
  }
}
