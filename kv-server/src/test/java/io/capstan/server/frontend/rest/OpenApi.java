package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.capstan.server.frontend.rest.call.Target;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The OpenAPI document, and assertions that messages conform to it. */
final class OpenApi {
  static final JsonObject DOCUMENT = parse(OpenApiDocument.RESPONSE.body().toStringUtf8());

  private static final Pattern API_HEADER =
      Pattern.compile("capstan-.*|etag|allow|retry-after|www-authenticate");

  private OpenApi() {}

  static JsonObject parse(String json) {
    return JsonParser.parseString(json).getAsJsonObject();
  }

  /** Returns the object at a path of member names, following references. Fails if it is absent. */
  static JsonObject at(JsonElement start, String... names) {
    JsonObject object = start.getAsJsonObject();
    if (object.has("$ref")) {
      object = at(DOCUMENT, object.get("$ref").getAsString().substring(2).split("/", -1));
    }
    for (String name : names) {
      assertTrue(object.has(name), name + " is not among the documented " + object.keySet());
      object = at(object.get(name));
    }
    return object;
  }

  static JsonObject operation(Route route) {
    return at(DOCUMENT, "paths", route.template, route.method.toLowerCase(Locale.ROOT));
  }

  /** Checks the status, headers and body. A null body is not checked. */
  static void checkResponse(HttpResponse<?> response, @Nullable ByteString body) {
    String method = response.request().method();
    List<Route> routes =
        Route.at(Target.parse(response.uri().getRawPath().replaceFirst("^.*?/v1/", "/v1/")));
    JsonObject documented =
        routes.isEmpty()
            ? at(DOCUMENT, "components", "responses", "NotFound")
            : at(
                operation(
                    routes.stream()
                        .filter(route -> route.method.equals(method))
                        .findFirst()
                        .orElse(routes.get(0))),
                "responses",
                Integer.toString(response.statusCode()));
    checkHeaders(documented, response);
    if (!method.equals("HEAD") && response.statusCode() != 304) {
      String type = response.headers().firstValue("Content-Type").orElseThrow().split(";", 2)[0];
      JsonObject schema = at(documented, "content", type, "schema");
      if (body != null && type.equals("application/json")) {
        check(schema, parse(body.toStringUtf8()));
      }
    }
  }

  private static void checkHeaders(JsonObject documented, HttpResponse<?> response) {
    RestApi.INERT.forEach(
        (name, value) -> assertEquals(List.of(value), response.headers().allValues(name)));
    for (String name : response.headers().map().keySet()) {
      if (API_HEADER.matcher(name.toLowerCase(Locale.ROOT)).matches()) {
        assertTrue(
            at(documented, "headers").keySet().stream().anyMatch(name::equalsIgnoreCase),
            name + " is not documented for " + response);
      }
    }
    response.headers().firstValue("Capstan-Receipt").ifPresent(json -> check("Receipt", json));
  }

  static void checkEvent(String name, JsonObject data) {
    check(
        at(
            operation(Route.WATCH),
            "responses",
            "200",
            "content",
            "text/event-stream",
            "x-events",
            name),
        data);
  }

  static void check(String schema, String json) {
    check(at(DOCUMENT, "components", "schemas", schema), parse(json));
  }

  private static void check(JsonObject schema, JsonElement value) {
    assertTrue(conforms(schema, value), () -> value + " does not conform to " + schema);
  }

  private static boolean conforms(JsonObject schema, JsonElement value) {
    return schema.keySet().stream().allMatch(keyword -> holds(schema, keyword, value));
  }

  private static boolean holds(JsonObject schema, String keyword, JsonElement value) {
    JsonElement rule = schema.get(keyword);
    return switch (keyword) {
      case "description", "example", "format" -> true;
      case "type" -> rule.getAsString().equals(type(value));
      case "enum" -> rule.getAsJsonArray().contains(value);
      case "pattern" -> value.getAsString().matches(rule.getAsString());
      case "oneOf" -> elements(rule).filter(option -> conforms(at(option), value)).count() == 1;
      case "allOf" -> elements(rule).allMatch(part -> conforms(at(part), value));
      case "items" -> elements(value).allMatch(item -> conforms(at(rule), item));
      case "minItems" -> elements(value).count() >= rule.getAsInt();
      case "maxItems" -> elements(value).count() <= rule.getAsInt();
      case "required" -> elements(rule).allMatch(name -> at(value).has(name.getAsString()));
      case "additionalProperties" ->
          at(schema, "properties").keySet().containsAll(at(value).keySet());
      case "properties" ->
          at(value).entrySet().stream()
              .allMatch(field -> conforms(at(rule, field.getKey()), field.getValue()));
      default -> throw new AssertionError("unsupported keyword " + keyword);
    };
  }

  static Stream<JsonElement> elements(@Nullable JsonElement array) {
    return array == null ? Stream.of() : array.getAsJsonArray().asList().stream();
  }

  private static String type(JsonElement value) {
    if (value.isJsonObject()) {
      return "object";
    }
    if (value.isJsonArray()) {
      return "array";
    }
    if (value.getAsJsonPrimitive().isNumber()) {
      return value.getAsString().matches("-?[0-9]+") ? "integer" : "number";
    }
    return value.getAsJsonPrimitive().isBoolean() ? "boolean" : "string";
  }
}
