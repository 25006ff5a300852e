package io.capstan.server.frontend.http;

/** A handler's decision about a request whose body has not been read yet. */
public sealed interface Admission {
  /**
   * Passes the request to {@code handler}, with at most {@code bodyBytes + 1} bytes of its body.
   */
  record Accepted(int bodyBytes, HttpServer.Handler handler) implements Admission {}

  /** Discards the body and sends {@code response}. */
  record Refused(Response response) implements Admission {}
}
