package io.capstan.docs;

import static io.capstan.docs.JsonTypes.description;
import static io.capstan.docs.JsonTypes.type;
import static io.capstan.testing.Markdown.heading;
import static io.capstan.testing.Markdown.item;
import static io.capstan.testing.Markdown.paragraph;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.capstan.testing.GeneratedPage;
import io.capstan.testing.Markdown;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Keeps {@code docs/reference/http.md} in sync with the server's OpenAPI document. It runs after
 * kv-server's tests, which regenerate a part of that document.
 */
@Tag(GeneratedPage.TAG)
class HttpPageTest {
  private static final String DOCUMENT =
      "kv-server/src/main/resources/io/capstan/server/frontend/rest/openapi.json";

  /** A parameter of this many routes is described once, instead of with each route. */
  private static final int COMMON_FROM_ROUTES = 5;

  private record Route(String request, JsonNode operation) {
    String summary() {
      return operation.path("summary").asText();
    }

    Stream<JsonNode> parameters() {
      return operation.path("parameters").valueStream();
    }

    String listed() {
      String link = "[%s](%s)".formatted(Markdown.text(summary()), Markdown.anchor(summary()));
      return item("`" + request.replace("/v1/keyspaces/{keyspace}", "…") + "`", link);
    }
  }

  private final JsonNode document;
  private final List<Route> routes = new ArrayList<>();

  HttpPageTest() throws IOException {
    document = new ObjectMapper().readTree(GeneratedPage.inRepository(DOCUMENT).toFile());
    for (var path : document.path("paths").properties()) {
      for (var method : path.getValue().properties()) {
        String request = method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey();
        routes.add(new Route(request, method.getValue()));
      }
    }
  }

  @Test
  void thePageMatchesTheOpenApiDocument() {
    GeneratedPage.check(
        "http.md",
        """
        # HTTP reference

        This page lists every route, parameter, header, field and status of the HTTP API. For examples, start with
        [The HTTP API](../clients/http.md). `GET /v1/openapi.json` returns the same information as an OpenAPI document.

        %s

        ## Routes

        In this list, `…` stands for `/v1/keyspaces/{keyspace}`.

        %s
        %s## Common parameters

        Each route lists which of these parameters it takes.

        %s
        ## Response headers

        %s
        ## Error statuses

        The field `error.code` of the body names the exact [error](errors.md).

        %s
        ## JSON types

        %s\
        """
            .formatted(
                description(document.path("info")),
                routes.stream().map(Route::listed).collect(joining()),
                routes.stream().map(this::section).collect(joining()),
                parameters(
                    routes.stream().flatMap(Route::parameters).distinct().filter(this::isCommon)),
                each(document.at("/components/headers"), HttpPageTest::header),
                errorStatuses(),
                each(document.at("/components/schemas"), JsonTypes::section)));
  }

  private String section(Route route) {
    JsonNode operation = route.operation();
    String common =
        route
            .parameters()
            .filter(this::isCommon)
            .map(parameter -> "`" + resolve(parameter).path("name").asText() + "`")
            .distinct()
            .collect(joining(", "));
    return heading(3, route.summary())
        + Markdown.verbatim(route.request())
        + paragraph(description(operation))
        + labeled("Parameters:\n\n", parameters(route.parameters().filter(p -> !isCommon(p))))
        + labeled("[Common parameters](#common-parameters): ", common)
        + labeled("Request body: ", content(operation.path("requestBody")))
        + responses(operation.path("responses"));
  }

  private static String responses(JsonNode responses) {
    String errors =
        responses
            .propertyStream()
            .filter(response -> response.getValue().has("$ref"))
            .map(Map.Entry::getKey)
            .collect(joining(", "));
    String own = each(responses, (status, body) -> body.has("$ref") ? "" : response(status, body));
    return labeled("Responses:\n\n", own + item("[Error statuses](#error-statuses)", errors));
  }

  private static String response(String status, JsonNode response) {
    String headers =
        response
            .path("headers")
            .propertyStream()
            .map(header -> "`" + header.getKey() + "`")
            .collect(joining(", "));
    return item(status, description(response))
        + nested("Body", content(response))
        + each(
            response.at("/content/text~1event-stream/x-events"),
            (event, data) ->
                nested("Event `" + event + "`", type(data)) + JsonTypes.fields("", data).indent(8))
        + nested("[Headers](#response-headers)", headers);
  }

  private String errorStatuses() {
    return routes.stream()
        .flatMap(route -> route.operation().path("responses").propertyStream())
        .filter(response -> response.getValue().has("$ref"))
        .map(response -> response(response.getKey(), resolve(response.getValue())))
        .distinct()
        .sorted()
        .collect(joining());
  }

  private String parameters(Stream<JsonNode> parameters) {
    return parameters
        .map(this::resolve)
        .map(parameter ->
            item(
                "`%s` (%s%s, %s)"
                    .formatted(
                        parameter.path("name").asText(),
                        parameter.path("required").asBoolean() ? "required, " : "",
                        parameter.path("in").asText(),
                        type(parameter.path("schema"))),
                description(parameter)))
        .collect(joining());
  }

  private boolean isCommon(JsonNode parameter) {
    return routes.stream().flatMap(Route::parameters).filter(parameter::equals).count()
        >= COMMON_FROM_ROUTES;
  }

  private static String header(String name, JsonNode header) {
    String content = content(header);
    return item(
        "`" + name + "`" + (content.isEmpty() ? "" : " (" + content + ")"), description(header));
  }

  private static String content(JsonNode message) {
    return message
        .path("content")
        .propertyStream()
        .map(media ->
            switch (media.getKey()) {
              case "application/json" -> "JSON " + type(media.getValue().path("schema"));
              case "application/octet-stream" -> "raw bytes";
              default -> "`" + media.getKey() + "`";
            })
        .collect(joining(", or "));
  }

  private JsonNode resolve(JsonNode node) {
    return node.has("$ref") ? document.at(node.path("$ref").asText().substring(1)) : node;
  }

  private static String labeled(String label, String markdown) {
    return markdown.isEmpty() ? "" : paragraph(label + markdown);
  }

  private static String nested(String term, String markdown) {
    return markdown.isEmpty() ? "" : "    " + item(term, markdown);
  }

  private static String each(JsonNode object, BiFunction<String, JsonNode, String> markdown) {
    return object
        .propertyStream()
        .map(property -> markdown.apply(property.getKey(), property.getValue()))
        .collect(joining());
  }
}
