package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The agreement of {@link Codec#tuple} with the vectors that the HTTP API also passes. */
class TupleVectorsTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  @ParameterizedTest
  @MethodSource("io.capstan.testing.TupleVectors#lines")
  void aKeyHasTheBytesOfItsVector(String line) throws IOException {
    JsonNode vector = JSON.readTree(line);
    JsonNode first = vector.get("tuple").get(0);
    Codec<Key> codec = first.isArray() ? Codec.tuple(first.size()) : Codec.tuple();
    List<Object> components = new ArrayList<>();
    collect(vector.get("tuple"), components);
    Key key = Key.of(components.toArray());
    String stored = vector.get("key").asText();

    assertEquals(stored, new String(codec.encode(key), UTF_8));
    assertEquals(key, codec.decode(stored.getBytes(UTF_8)));
  }

  private static void collect(JsonNode node, List<Object> components) {
    if (node.isArray()) {
      node.forEach(element -> collect(element, components));
    } else if (node.isObject()) {
      String type = node.fieldNames().next();
      components.add(typed(type, node.get(type).asText()));
    } else if (!node.isNull()) {
      components.add(node.isTextual() ? node.asText() : Long.valueOf(node.asLong()));
    }
  }

  private static Object typed(String type, String text) {
    return switch (type) {
      case "int" -> Long.valueOf(text);
      case "double" -> Double.valueOf(text);
      case "time" -> Instant.parse(text);
      default -> UUID.fromString(text);
    };
  }
}
