package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.server.testing.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests {@code kv index query} against a real node, which kv-client's own tests cannot start. */
@SharedNode
@Timeout(60)
class IndexQueryCommandTest {
  private static String address;

  private record Run(int exit, String out, String err) {}

  @BeforeAll
  static void start(TestNode node) {
    address = node.address;
    try (var client = Capstan.builder().seeds(address).deadline(Duration.ofSeconds(30)).build()) {
      client.keyspaces().ensure(KeyspaceSpec.strong("k").hashTags().index("i", "/a", "/b"));
      client
          .keyspace("k")
          .putAll(
              Map.of(
                  "{ann#}x#", "{\"a\":\"open\",\"b\":-5}",
                  "y", "{\"a\":\"open\",\"b\":9}",
                  "z", "{\"a\":\"open\",\"b\":10}",
                  "text", "{\"a\":\"42\",\"b\":\"true\"}",
                  "number", "{\"a\":7,\"b\":true}"))
          .orThrow();
    }
  }

  private static Run query(String words) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(out),
            new PrintStream(err, true, UTF_8),
            Terminal.Interactive.NONE,
            Map.of());
    String line = "index query k " + words + " --session none --timeout 30s --server " + address;
    return new Run(Kv.run(terminal, line.split(" ")), out.toString(UTF_8), err.toString(UTF_8));
  }

  private static void assertPrints(String expected, String words) {
    assertEquals(new Run(0, expected, ""), query(words));
  }

  @Test
  void theOptionsSelectAndFormatRows() {
    assertPrints("y\t{\"a\":\"open\",\"b\":9}\n", "i open --from 0 --to 10");
    assertPrints("z\ny\n{ann#}x#\n", "i open --reverse --keys-only --page-size 2 --snapshot");
    assertPrints("3\n", "i --starts-with op --count --level strong");
    assertPrints("({ann}, x)\n", "i --tag {ann#} --keys-only --tuples");
    assertPrints("{ann#}x#\n", "i open -5 --keys-only");
    assertPrints("number\n", "i 7.0 true --keys-only");
    assertPrints("text\n", "i \"42\" \"true\" --keys-only");
    assertTrue(query("i open 9 --json --receipt").out().matches("(?s)\\{\"key\":\"y\".*receipt.*"));
  }

  @Test
  void aLimitPrintsThePositionFromWhichToContinue() {
    String position = query("i open --limit 2").err().strip().replaceAll(".* --continue ", "");

    assertPrints("z\n", "i open --keys-only --continue " + position);
    assertEquals(2, query("i paid --continue " + position).exit());
  }

  @Test
  void anEmptyResultSucceedsAndNamesAReadingThatWouldMatch() {
    assertEquals(new Run(0, "", "no rows match\n"), query("i 43"));
    assertPrints("", "i 43 --json");
    assertAdvises("the text '\"42\"' instead of 42", "i 42");
    assertAdvises("7 instead of the text '\"7\"'", "i \"7\"");
    assertAdvises(
        "the text '\"42\"' instead of 42 and the text '\"true\"' instead of true", "i 42 true");
    assertAdvises("the text '\"40\"' instead of 40", "i --from 40");
    assertAdvises("a # after the tag, as tuple keys have it", "i --tag ann");
  }

  private static void assertAdvises(String advice, String words) {
    String warning = "kv: warning: no rows match, but some would with " + advice + "\n";
    assertEquals(new Run(0, "", warning), query(words));
  }

  @Test
  void aMistakeFailsWithItsReason() {
    Map.of(
            "j open", "its indexes are i",
            "i open 1 2", "has 2 fields",
            "i \"open", "not a JSON string",
            "i --starts-with a --to b", "cannot be combined",
            "i --limit -1", "negative")
        .forEach(
            (words, reason) -> {
              Run run = query(words);
              assertTrue(run.exit() > 1 && run.err().contains(reason), run::toString);
            });
  }
}
