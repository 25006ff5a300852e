package io.capstan.server.frontend.console.playground;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Error;

/** An HTTP response of the playground, whose body is one JSON object. */
public record Reply(int status, String json) {
  static Reply of(JsonWriter.Fields fields) {
    return new Reply(200, object(fields));
  }

  /** Returns an error response with the matching HTTP status. */
  static Reply refused(CapstanException refusal) {
    return new Reply(status(refusal.failure()), object(json -> error(json, refusal.error())));
  }

  /** Writes the {@code error} field, whose presence marks a response as an error. */
  static void error(JsonWriter json, Error error) {
    Failure failure = Failure.of(error.getCode());
    json.object(
        "error",
        item ->
            item.field("code", failure.name())
                .field("message", error.getMessage())
                .field("definite", failure.definite())
                .field("try_node", error.getTryNode()));
  }

  private static int status(Failure failure) {
    return switch (failure.grpcCode()) {
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case RESOURCE_EXHAUSTED -> 429;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
      case INTERNAL -> 500;
      default -> 400;
    };
  }

  private static String object(JsonWriter.Fields fields) {
    return Json.line(fields).toStringUtf8();
  }
}
