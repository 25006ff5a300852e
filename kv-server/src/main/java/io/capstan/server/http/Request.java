package io.capstan.server.http;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A completely received HTTP request.
 *
 * @param path the decoded path, without the query
 * @param headers the values of each header, by its name in lower case
 * @param address the client's IP address
 * @param body the body, truncated to one byte more than {@link HttpLimits#bodyBytes}
 */
public record Request(
    String method,
    String path,
    Map<String, List<String>> headers,
    String address,
    ByteString body) {
  public List<String> headerValues(String name) {
    return headers.getOrDefault(name.toLowerCase(Locale.ROOT), List.of());
  }

  /** Returns the first value of a header, or an empty string if the header is absent. */
  public String header(String name) {
    return headerValues(name).stream().findFirst().orElse("");
  }
}
