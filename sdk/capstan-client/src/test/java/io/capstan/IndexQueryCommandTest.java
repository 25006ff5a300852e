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
      client
          .keyspaces()
          .ensure(
              KeyspaceSpec.strong("k")
                  .hashTags()
                  .index("i", "/a", "/b")
                  .index("time", "/t")
                  .index("n", "/n")
                  .index("odd", "/odd")
                  .index("typo", "/A"));
      client
          .keyspace("k")
          .putAll(
              Map.of(
                  "{ann#}x#",
                  "{\"a\":\"open\",\"b\":-5}",
                  "y",
                  "{\"a\":\"open\",\"b\":9}",
                  "z",
                  "{\"a\":\"open\",\"b\":10}",
                  "text",
                  "{\"a\":\"42\",\"b\":\"true\"}",
                  "number",
                  "{\"a\":7,\"b\":true}",
                  "other",
                  "{\"t\":\"2026-03-05T10:15Z\",\"n\":12,\"odd\":\"\u009b"
                      + "x".repeat(99)
                      + "\"}"))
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
    assertPrints("", "i 43 --json");
    assertAdvises("the text '\"42\"' instead of 42", "i 42");
    assertAdvises("7 instead of the text '\"7\"'", "i \"7\"");
    assertAdvises(
        "the text '\"42\"' instead of 42 and the text '\"true\"' instead of true", "i 42 true");
    assertAdvises("--starts-with 2026-03-05 instead of that value", "time 2026-03-05");
    assertAdvises("a # after the tag, as tuple keys have it", "i --tag ann");
  }

  @Test
  void anEmptyResultShowsWhatTheIndexHoldsAndOmits() {
    String time = "in one row of the index, /t is \"2026-03-05T10:15Z\"";
    String omitted =
        "the index omits 5 rows with a missing, null or oversized field; see: kv index list --server "
            + address
            + " k";
    assertNotes("time --from 1772323200", time, omitted);
    assertNotes("time 2026-03-06 --keys-only", time, omitted);
    assertNotes(
        "time null",
        time,
        "null was read as text; no query finds a row whose field is null",
        omitted);
    assertNotes(
        "n --starts-with 1",
        "in one row of the index, /n is 12",
        "--starts-with matches only text; for numbers, use --from and --to",
        omitted);
    assertNotes(
        "odd y", "in one row of the index, /odd is \"\\u009b" + "x".repeat(58) + "...", omitted);
    assertTrue(query("i 43").err().contains("/a is 7, /b is true\n    the index omits 1 row with"));
  }

  private static void assertNotes(String words, String... notes) {
    String expected = "no rows match\n    " + String.join("\n    ", notes) + "\n";
    assertEquals(new Run(0, "", expected), query(words));
  }

  @Test
  void aQueryThatCannotMatchWarnsOfTheReason() {
    Map.of(
            "n --from 20 --to 3", "the bounds are swapped",
            "n --from 12 --to 12.0 --json", "--from equals --to",
            "typo open", "no row has all the fields of the index (/A)")
        .forEach((words, reason) -> {
          Run run = query(words);
          assertEquals(0, run.exit());
          assertTrue(
              run.err().startsWith("kv: warning: no rows match, because " + reason), run::toString);
        });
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
            "i open --continue abc", "leave out --continue",
            "i --limit -1", "negative")
        .forEach((words, reason) -> {
          Run run = query(words);
          assertTrue(run.exit() > 1 && run.err().contains(reason), run::toString);
        });
  }
}
