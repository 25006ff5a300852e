package io.capstan.server.frontend.console.playground;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.frontend.rest.Json;
import io.capstan.v1.Error;
import java.io.IOException;

/** An HTTP response of the playground, whose body is one JSON object. */
public record Reply(int status, String json) {
  static Reply of(Json.Fields fields) {
    return new Reply(200, object(fields));
  }

  /** Returns an error response with the matching HTTP status. */
  static Reply refused(CapstanException refusal) {
    return new Reply(status(refusal.failure()), object(json -> error(json, refusal.error())));
  }

  /** Writes the {@code error} field, whose presence marks a response as an error. */
  static void error(JsonGenerator json, Error error) throws IOException {
    Failure failure = Failure.of(error.getCode());
    json.writeObjectFieldStart("error");
    json.writeStringField("code", failure.name());
    json.writeStringField("message", error.getMessage());
    json.writeBooleanField("definite", failure.definite());
    json.writeStringField("try_node", error.getTryNode());
    json.writeEndObject();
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

  private static String object(Json.Fields fields) {
    return Json.line(fields).toStringUtf8();
  }
}
