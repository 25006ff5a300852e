package io.capstan.client.shell.interactive;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class WordsTest {
  @Test
  void whitespaceSeparatesWords() {
    assertWords("put a b", "put", "a", "b");
    assertWords("  put\t a\n b ", "put", "a", "b");
    assertWords("");
    assertWords(" \n ");
  }

  @Test
  void jsonIsKeptAsTyped() {
    for (String json :
        List.of(
            "{\"a\":\"b\"}",
            "{ \"a\" : [1, {\"it's\": \"} \\\" \\\\ \\n\"}] }",
            "[\"a b\", null]",
            "[1, -2.5e3]",
            "{ }",
            "[\n  {\"a\": true}\n]",
            "{\"typo\": yes,}",
            "{\"a\":\"b\"};",
            "[\"" + "x\\n".repeat(350_000) + "\"]")) {
      assertWords("put {c1}/1 " + json + " --ttl 1m", "put", "{c1}/1", json, "--ttl", "1m");
    }
    assertWords(
        "cas k --equals={\"a\": 1} {\"a\": 2}", "cas", "k", "--equals={\"a\": 1}", "{\"a\": 2}");
    assertIncomplete("}", "put k {\"a\": [1,");
  }

  @Test
  void keysLoseTheirQuotesAndValuesKeepThem() {
    for (String line :
        List.of(
            "get KEY",
            "scan KEY",
            "del --prefix KEY",
            "del --prefix=KEY",
            "put KEY VALUE",
            "kv put -k orders --receipt KEY --ttl 1m VALUE",
            "put -korders --ttl=1m KEY VALUE",
            "put -- KEY VALUE",
            "put -- --ttl VALUE",
            "put -5 VALUE",
            "put k --file KEY",
            "explain put KEY VALUE",
            "getset KEY VALUE",
            "cas --equals VALUE KEY VALUE",
            "cas --equals=VALUE KEY VALUE",
            "set add KEY VALUE",
            "map put KEY KEY VALUE",
            "map get KEY KEY")) {
      for (String json : List.of("[\"a\"]", "{\"a\":\"b\"}")) {
        String typed = line.replace("VALUE", json);
        assertWords(
            typed.replace("KEY", json),
            typed.replace("KEY", json.replace("\"", "")).split(" ", -1));
      }
    }
    assertWords("put -k orders [1, 2]", "put", "-k", "orders", "[1,", "2]");
  }

  @Test
  void otherWordsWithBracketsFollowTheQuotingRules() {
    assertWords("put {\"a b\"}/1 {\\\"a\\\":1}", "put", "{a b}/1", "{\"a\":1}");
    assertWords("put {\"a b\":7}/1 {\"a b\"}", "put", "{a b:7}/1", "{a b}");
    assertWords("put [ ]", "put", "[", "]");
    assertWords("put k [a'b c']", "put", "k", "[ab c]");
    assertWords("scan {1 --server [::1]:7400", "scan", "{1", "--server", "[::1]:7400");
    assertWords("put k {", "put", "k", "{");
  }

  @Test
  void singleQuotedTextIsLiteral() {
    assertWords("put a 'b  c \\n \"d\"'", "put", "a", "b  c \\n \"d\"");
    assertWords("put a ''", "put", "a", "");
    assertWords("put a b'c d'e", "put", "a", "bc de");
    assertWords("put a 'b\nc'", "put", "a", "b\nc");
  }

  @Test
  void doubleQuotesSupportFourEscapes() {
    assertWords(
        "put a \"b \\\"c\\\" \\\\ \\n \\t \\d 'e'\"", "put", "a", "b \"c\" \\ \n \t \\d 'e'");
    assertWords("put a \"b\nc\"", "put", "a", "b\nc");
    assertWords("put a \"\"", "put", "a", "");
  }

  @Test
  void tripleQuotedTextIsLiteralAndMaySpanLines() {
    assertWords("put a \"\"\"\n  b \"c\" \\n\n\nd\n\"\"\"", "put", "a", "  b \"c\" \\n\n\nd");
    assertWords("put a \"\"\"b\"\"\" c", "put", "a", "b", "c");
    assertWords("put a \"\"\"\"\"\"", "put", "a", "");
  }

  @Test
  void aBackslashEscapesACharacterOrContinuesTheLine() {
    assertWords("put a\\ b \\'c \\\\", "put", "a b", "'c", "\\");
    assertWords("put \\\n a b\\\nc", "put", "a", "bc");
  }

  @Test
  void aLineThatBeginsWithAHashIsAComment() {
    assertWords("# put a b");
    assertWords("  # it's open");
    assertWords("put a #b", "put", "a", "#b");
  }

  @Test
  void anOpenQuoteOrTrailingBackslashNeedsAnotherLine() {
    assertIncomplete("'", "put a 'b");
    assertIncomplete("\"", "put a \"b \\\"");
    assertIncomplete("\"\"\"", "put a \"\"\"b\n\"\"");
    assertIncomplete("\\", "put a \\");
  }

  @Test
  void wordsRecordTheirOffsets() {
    List<Words.Word> words = Words.of(" put 'a b' ").words();
    assertEquals(List.of(new Words.Word("put", 1, 4), new Words.Word("a b", 5, 10)), words);
  }

  @Test
  void aQuotedWordRoundTrips() {
    for (String word : List.of("a", "a b", "", "it's", "\"", "\\", "#a", "a\nb")) {
      assertEquals(List.of(word), Words.of(Words.quoted(word)).texts());
    }
    assertEquals("keyspace-1", Words.quoted("keyspace-1"));
  }

  private static void assertWords(String input, String... words) {
    assertEquals(List.of(words), Words.of(input).texts(), input);
    assertEquals(Optional.empty(), Words.of(input).missing(), input);
  }

  private static void assertIncomplete(String missing, String input) {
    assertEquals(Optional.of(missing), Words.of(input).missing(), input);
  }
}
