package io.capstan.server.frontend.http;

/** A handler's decision about a request whose body has not been read yet. */
public sealed interface HeaderDecision {
  /**
   * Passes the request to {@code handler}, with at most {@code bodyBytes + 1} bytes of its body.
   */
  record Accepted(int bodyBytes, HttpServer.Handler handler) implements HeaderDecision {}

  /** Discards the body and sends {@code response}. */
  record Refused(WebResponse response) implements HeaderDecision {}
}
