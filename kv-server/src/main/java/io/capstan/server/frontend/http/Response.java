package io.capstan.server.frontend.http;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response. The server adds the Connection, Content-Length and Date headers.
 *
 * @param failure the error code for the metrics, or null if the request was served
 */
public record Response(
    int status,
    Map<String, String> headers,
    ByteString body,
    Optional<BodyStream> stream,
    @Nullable Failure failure) {
  public Response(int status, Map<String, String> headers, ByteString body) {
    this(status, headers, body, Optional.empty(), null);
  }

  /** Returns a response whose body is sent with chunked encoding. */
  public static Response streaming(int status, Map<String, String> headers, BodyStream stream) {
    return new Response(status, headers, ByteString.EMPTY, Optional.of(stream), null);
  }

  public static Response text(int status, String text) {
    return new Response(
        status, Map.of("Content-Type", "text/plain; charset=utf-8"), ByteString.copyFromUtf8(text));
  }

  public Response withFailure(Failure code) {
    return new Response(status, headers, body, stream, code);
  }

  public Response withHeader(String name, String value) {
    return withHeaders(Map.of(name, value));
  }

  public Response withHeaders(Map<String, String> more) {
    Map<String, String> all = new LinkedHashMap<>(headers);
    all.putAll(more);
    return new Response(status, Collections.unmodifiableMap(all), body, stream, failure);
  }
}
