package io.capstan.jepsen.store.capstan;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.capstan.jepsen.workload.Reply;
import java.net.http.HttpResponse;
import org.jspecify.annotations.Nullable;

/** A response of the HTTP API. */
record HttpAnswer(HttpResponse<String> response) {
  private static final ObjectMapper JSON = new ObjectMapper();

  boolean succeeded() {
    return response.statusCode() == 200;
  }

  /** Returns the value that a get found, or null if the row is absent. */
  @Nullable String value() {
    return succeeded() ? response.body() : null;
  }

  /** Returns the body, or a missing node if the body is not JSON. */
  JsonNode json() {
    return parse(response.body());
  }

  String header(String name) {
    return response.headers().firstValue(name).orElse("");
  }

  /** Returns a successful reply with this response's receipt. */
  Reply reply(@Nullable String result) {
    String receipt = header("Capstan-Receipt");
    return Reply.ok(result, parse(receipt).path("served_by").asText(), receipt);
  }

  private static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }
}
