package io.capstan.docs;

import static io.capstan.testing.Markdown.heading;
import static io.capstan.testing.Markdown.item;
import static io.capstan.testing.Markdown.paragraph;
import static io.capstan.testing.Markdown.text;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import io.capstan.testing.Markdown;
import java.util.ArrayList;
import java.util.List;

/** The Markdown for the schemas of an OpenAPI document. */
final class JsonTypes {
  private static final List<String> CONSTRAINTS =
      List.of(
          "format", "minimum", "maximum", "minItems", "maxItems", "pattern", "default", "example");

  private JsonTypes() {}

  static String section(String name, JsonNode schema) {
    String fields = fields("", schema);
    String required =
        schema.path("required").valueStream().map(JsonTypes::code).collect(joining(", "));
    return heading(3, name)
        + paragraph(description(schema))
        + paragraph(fields.isEmpty() ? "Type: " + type(schema) + "." : fields)
        + paragraph(schema.has("allOf") ? "Required: " + required + "." : "");
  }

  /** Returns a short phrase, with a link if the type has a section. */
  static String type(JsonNode schema) {
    if (schema.has("$ref")) {
      String[] path = schema.path("$ref").asText().split("/", -1); // #/components/schemas/NAME/…
      String link = "[%s](%s)".formatted(path[3], Markdown.anchor(path[3]));
      return path.length == 4 ? link : "like `%s` in %s".formatted(path[path.length - 1], link);
    }
    if (schema.has("enum")) {
      return "one of "
          + schema.path("enum").valueStream().map(JsonTypes::code).collect(joining(", "));
    }
    if (schema.has("oneOf") || schema.has("allOf")) {
      return schema.has("oneOf")
          ? types(schema.path("oneOf"), ", or ")
          : types(schema.path("allOf"), " and ");
    }
    List<String> parts = new ArrayList<>();
    JsonNode items = schema.path("items");
    parts.add(items.isEmpty() ? schema.path("type").asText() : "array of " + type(items));
    CONSTRAINTS.stream()
        .filter(schema::has)
        .forEach(name -> parts.add(name + " " + code(schema.path(name))));
    return String.join(", ", parts);
  }

  static String description(JsonNode node) {
    return text(node.path("description").asText());
  }

  /** Lists an object's fields. Those of nested objects have paths, such as {@code rows[].key}. */
  static String fields(String prefix, JsonNode object) {
    StringBuilder list = new StringBuilder();
    for (var field : object.path("properties").properties()) {
      String name = prefix + field.getKey();
      JsonNode schema = field.getValue();
      boolean required =
          object
              .path("required")
              .valueStream()
              .anyMatch(each -> each.asText().equals(field.getKey()));
      String term = "`%s` (%s%s)".formatted(name, required ? "required, " : "", type(schema));
      list.append(item(term, description(schema) + " " + description(schema.path("items"))));
      list.append(fields(name + ".", schema)).append(fields(name + "[].", schema.path("items")));
    }
    return list.toString();
  }

  private static String types(JsonNode schemas, String separator) {
    return schemas.valueStream().map(JsonTypes::type).collect(joining(separator));
  }

  private static String code(JsonNode value) {
    return "`" + (value.asText().isEmpty() ? value.toString() : value.asText()) + "`";
  }
}
