package io.capstan.server.docs;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ProtocolMessageEnum;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionType;
import io.capstan.testing.GeneratedPage;
import io.capstan.testing.Markdown;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the reference page and the OpenAPI document equal to {@link KeyspaceOption}. */
@Tag(GeneratedPage.TAG)
class KeyspaceOptionsPageTest {
  private static final Path OPEN_API =
      Path.of("src/main/resources/io/capstan/server/frontend/rest/openapi.json");

  private static final String HEAD =
      """
      # Keyspace options

      A keyspace's options decide how its rows are replicated and which features it has.
      [Choosing a keyspace](../start/choosing.md) explains which options suit which data.

      Set an option with a flag of `kv keyspace create`, with a field of an [HTTP request](../clients/http.md#keyspaces), or
      with a method of the Java client's `KeyspaceSpec`. These two commands create the same keyspace:

      ```sh
      kv keyspace create orders --default-level strong --feed 1h
      curl -X PUT http://127.0.0.1:7600/v1/keyspaces/orders \\
          -d '{"mode":"strong","default_level":"strong","feed_millis":3600000}'
      ```

      Flags accept units, as in `1h` or `4KiB`. In JSON, times are numbers of milliseconds, and sizes are numbers of bytes.

      ## Options of the layout

      These options are chosen when the keyspace is created. History and siblings never change. The others change only by
      [a conversion](../how-to/change-a-data-model.md), except that `kv keyspace alter --pin` can add a pin.

      """;

  private static final String ALTERABLE =
      """
      ## Alterable options

      `kv keyspace alter` changes these options while the keyspace serves requests.

      """;

  @Test
  void thePageListsEveryOption() {
    GeneratedPage.check("keyspace-options.md", HEAD + sections(true) + ALTERABLE + sections(false));
  }

  private static String sections(boolean permanent) {
    return KeyspaceOption.where(option -> option.isPermanent() == permanent).stream()
        .map(option ->
            Markdown.heading(3, option.flag())
                + Markdown.paragraph(Markdown.text(option.help()))
                + Markdown.item("Flag", "`--" + option.flag() + "`")
                + Markdown.item("JSON field", jsonField(option))
                + Markdown.item("Keyspaces", modes(option))
                + Markdown.item("Default", byDefault(option))
                + "\n")
        .collect(joining());
  }

  private static String jsonField(KeyspaceOption option) {
    String field = "`" + option.jsonName() + "`";
    return option.type() == OptionType.RETENTION
        ? field
            + ", which is `true` or `false`. `history_millis` or `history_revisions` limits the history."
        : field;
  }

  private static String modes(KeyspaceOption option) {
    if (!option.appliesTo(Mode.MODE_STRONG)) {
      return "EVENTUAL";
    }
    return option.appliesTo(Mode.MODE_EVENTUAL) ? "STRONG and EVENTUAL" : "STRONG";
  }

  private static String byDefault(KeyspaceOption option) {
    return switch (option.type()) {
      case MODE -> "`strong`; required in JSON";
      case SWITCH, RETENTION -> "off";
      default -> "`" + option.type().text(option.byDefault()) + "`";
    };
  }

  /**
   * Generates the type of each option. A description is generated once, and can be edited. The
   * properties from {@code indexes} on are no options, and are written by hand.
   */
  @Test
  void theOpenApiDocumentListsEveryOption() throws IOException {
    String document = Files.readString(OPEN_API);
    int schema = document.indexOf("\"KeyspaceSpecification\": {");
    int start = document.indexOf("{\n", document.indexOf("\"properties\"", schema));
    int end = document.indexOf(",\n          \"indexes\"", start);
    JsonObject written =
        JsonParser.parseString(document.substring(start, end) + "}").getAsJsonObject();
    Map<String, String> properties = new LinkedHashMap<>();
    properties.put("name", "\"type\": \"string\"");
    for (KeyspaceOption option : KeyspaceOption.values()) {
      properties.put(
          option.jsonName(),
          schema(option.type()) + description(written, option.jsonName(), option.help()));
      if (option.type() == OptionType.RETENTION) {
        Stream.of("history_millis", "history_revisions")
            .forEach(name ->
                properties.put(name, schema(OptionType.SIZE) + description(written, name, "")));
      }
    }
    assertTrue(
        properties.keySet().containsAll(written.keySet()),
        "list properties that are no options after indexes, or they would be deleted");
    String lines =
        properties.entrySet().stream()
            .map(each -> "          \"%s\": {%s}".formatted(each.getKey(), each.getValue()))
            .collect(joining(",\n", "{\n", ""));
    GeneratedPage.checkFile(
        OPEN_API, document.substring(0, start) + lines + document.substring(end));
  }

  private static String description(JsonObject written, String name, String otherwise) {
    JsonObject property = written.getAsJsonObject(name);
    boolean exists = property != null && property.has("description");
    return ", \"description\": "
        + (exists
            ? written.getAsJsonObject(name).get("description")
            : new JsonPrimitive(otherwise));
  }

  private static String schema(OptionType type) {
    return switch (type) {
      case SWITCH, RETENTION -> "\"type\": \"boolean\"";
      case MODE -> choices(type, OptionType.MODES);
      case LEVEL -> choices(type, OptionType.LEVELS);
      case QUORUM -> choices(type, OptionType.QUORUMS);
      case COUNT, BYTES, MILLIS -> "\"type\": \"integer\"";
      case SIZE, PERIOD -> "\"type\": \"integer\", \"format\": \"int64\"";
    };
  }

  private static String choices(OptionType type, Set<? extends ProtocolMessageEnum> constants) {
    return constants.stream()
        .map(constant -> '"' + type.text(constant.getNumber()) + '"')
        .collect(joining(", ", "\"type\": \"string\", \"enum\": [", "]"));
  }
}
