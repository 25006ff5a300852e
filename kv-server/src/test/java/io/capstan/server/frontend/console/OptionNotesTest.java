package io.capstan.server.frontend.console;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.TextFormat;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OptionNotesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          mode: 1 options {default_level: 1 max_value_bytes: 1048576} | ''
          mode: 1 pinned: true options {max_value_bytes: 9} | pinned, values up to bytes:9
          mode: 1 pinned: true hash_tags: true history {} | hash tags, full history
          mode: 1 history {millis: 5} | history of period:5
          mode: 1 history {revisions: 5} | history of count:5 revisions
          mode: 1 feed {id: 3} | ''
          mode: 1 feed {retention_millis: 5 max_bytes: 1073741824} | change feed of period:5, up to size:1073741824 per shard
          mode: 2 siblings: true options {write_quorum: 1 min_write: 1} | siblings, read quorum quorum:majority, write quorum quorum:one
          mode: 2 options {min_write: 2 sync_interval_millis: 5 conflict_journal: 7} | read quorum quorum:majority, write quorum quorum:majority, writes to at least count:2 replicas, sync every millis:5, journal of count:7 conflicts
          """)
  void theConsoleListsQuorumsAndTheOptionsThatAreNotDefaults(String fields, String expected)
      throws TextFormat.ParseException {
    Keyspace keyspace = TextFormat.parse(fields, Keyspace.class);
    String json = JsonWriter.text(writer -> OptionNotes.write(writer, keyspace));
    assertEquals(
        expected,
        JsonParser.parseString(json).getAsJsonObject().getAsJsonArray("options").asList().stream()
            .map(JsonElement::getAsJsonObject)
            .map(note ->
                note.get("label")
                    .getAsString()
                    .formatted(
                        note.get("type").getAsString() + ":" + note.get("value").getAsString()))
            .collect(joining(", ")));
  }
}
