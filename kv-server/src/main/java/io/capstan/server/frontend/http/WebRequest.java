package io.capstan.server.frontend.http;

import com.google.protobuf.ByteString;
import io.capstan.server.observability.metrics.ClientRequest;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * An HTTP request.
 *
 * @param rawPath the percent-encoded path
 * @param query the percent-encoded query, or an empty string
 * @param headers the values of each header, by its name in lower case
 * @param address the client's IP address
 * @param certificates the client's verified certificate chain, or an empty list
 * @param memory covers the body, and whatever the handler adds for its response
 * @param counted the request in the metrics; the handler sets its labels
 * @param body the body, truncated to one byte more than {@link HttpLimits#bodyBytes}
 */
public record WebRequest(
    String method,
    String rawPath,
    String query,
    Map<String, List<String>> headers,
    String address,
    List<X509Certificate> certificates,
    BodyReservation memory,
    ClientRequest counted,
    ByteString body) {
  /** Returns the decoded path. */
  public String path() {
    return PercentEncoding.decode(rawPath).toStringUtf8();
  }

  WebRequest withBody(ByteString received) {
    return new WebRequest(
        method, rawPath, query, headers, address, certificates, memory, counted, received);
  }

  public List<String> headerValues(String name) {
    return headers.getOrDefault(name.toLowerCase(Locale.ROOT), List.of());
  }

  /** Returns the first value of a header, or an empty string if the header is absent. */
  public String header(String name) {
    List<String> values = headerValues(name);
    return values.isEmpty() ? "" : values.get(0);
  }

  /** Returns true if a header has any value but the expected one, ignoring case. */
  public boolean hasOtherValue(String name, String expected) {
    for (String value : headerValues(name)) {
      if (!value.equalsIgnoreCase(expected)) {
        return true;
      }
    }
    return false;
  }
}
