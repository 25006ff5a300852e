package io.capstan.server.frontend.console.playground;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;

/**
 * An HTTP POST request to the playground. Missing headers are empty strings.
 *
 * @param address the client's IP address
 * @param body the body, truncated to one byte more than {@link #BODY_MAX}
 */
public record PostRequest(
    String path,
    String contentType,
    String host,
    String origin,
    String authorization,
    String address,
    ByteString body) {
  /** The maximum body size in bytes. The playground is not meant for large values. */
  public static final int BODY_MAX = 64 << 10;

  private static final String JSON = "application/json";

  /**
   * Checks the content type and body size. Requiring JSON forces a cross-origin page to send a CORS
   * preflight, which this server never approves.
   *
   * @throws CapstanException INVALID_ARGUMENT or LIMIT_EXCEEDED
   */
  void checkForm() {
    String type = contentType.split(";", 2)[0].strip();
    if (!type.equalsIgnoreCase(JSON)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the content type is \"%s\"; only %s is accepted".formatted(type, JSON));
    }
    if (body.size() > BODY_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "the request has more than %d bytes; use kv put for larger values".formatted(BODY_MAX));
    }
  }
}
