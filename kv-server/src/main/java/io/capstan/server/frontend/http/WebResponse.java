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
public record WebResponse(
    int status,
    Map<String, String> headers,
    ByteString body,
    Optional<BodyStream> stream,
    @Nullable Failure failure) {
  public WebResponse(int status, Map<String, String> headers, ByteString body) {
    this(status, headers, body, Optional.empty(), null);
  }

  /** Returns a response whose body is sent with chunked encoding. */
  public static WebResponse streaming(int status, Map<String, String> headers, BodyStream stream) {
    return new WebResponse(status, headers, ByteString.EMPTY, Optional.of(stream), null);
  }

  public static WebResponse text(int status, String text) {
    return new WebResponse(
        status, Map.of("Content-Type", "text/plain; charset=utf-8"), ByteString.copyFromUtf8(text));
  }

  public WebResponse withFailure(Failure code) {
    return new WebResponse(status, headers, body, stream, code);
  }

  public WebResponse withHeader(String name, String value) {
    return withHeaders(Map.of(name, value));
  }

  public WebResponse withHeaders(Map<String, String> more) {
    Map<String, String> all = new LinkedHashMap<>(headers);
    all.putAll(more);
    return new WebResponse(status, Collections.unmodifiableMap(all), body, stream, failure);
  }
}
