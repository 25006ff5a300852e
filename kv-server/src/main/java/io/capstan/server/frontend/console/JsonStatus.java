package io.capstan.server.frontend.console;

import com.fasterxml.jackson.core.io.JsonStringEncoder;

/** The response bodies of the health and readiness endpoints: one JSON object and a line feed. */
final class JsonStatus {
  static final String UP = "{\"status\":\"up\"}\n";

  private JsonStatus() {}

  static String down(String reason) {
    String escaped = new String(JsonStringEncoder.getInstance().quoteAsString(reason));
    return "{\"status\":\"down\",\"because\":\"" + escaped + "\"}\n";
  }
}
