package io.capstan.server.http;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;

/** An HTTP response. The server adds the Connection, Content-Length and Date headers. */
public record Response(int status, Map<String, String> headers, ByteString body) {
  public static Response text(int status, String text) {
    return new Response(
        status, Map.of("Content-Type", "text/plain; charset=utf-8"), ByteString.copyFromUtf8(text));
  }

  public Response withHeader(String name, String value) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(name, value);
    return new Response(status, Map.copyOf(all), body);
  }
}
