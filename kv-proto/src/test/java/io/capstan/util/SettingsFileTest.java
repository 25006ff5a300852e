package io.capstan.util;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SettingsFileTest {
  private static final List<String> SEPARATORS =
      List.of("=", ":", " ", " = ", "\t:", "\\\n =", " \\\n =");
  private static final List<String> PIECES =
      List.of(
          "a",
          "/",
          " ",
          "\t",
          "#",
          ";",
          "!",
          "\"",
          "'",
          "=",
          ":",
          "é",
          "\\\\",
          "\\t",
          "\\d",
          "\\ ",
          "\\#",
          "\\u0041",
          "\\\n",
          "\\\r\n  ");

  /** Releases 1 and 2 derived their directories with {@link Properties}. */
  @Test
  void theLiteralReadingIsThatOfJavaProperties() throws IOException {
    Random random = new Random(1);
    for (int round = 0; round < 5000; round++) {
      String text = line("one", random) + "\n# comment\\\n" + line("two", random);
      Properties properties = new Properties();
      properties.load(new StringReader(text));
      Map<Object, String> expected = new HashMap<>();
      properties.forEach((key, value) -> expected.put(key, value.toString().strip()));
      Map<Object, String> found = new HashMap<>();
      SettingsFile.parse(text).forEach(entry -> found.put(entry.key(), entry.text().literal()));
      assertEquals(expected, found, text);
    }
  }

  @Test
  void aLatin1CommentDoesNotChangeAUtf8Value() {
    var bytes = new ByteArrayOutputStream();
    bytes.writeBytes("# groß\n".getBytes(ISO_8859_1));
    bytes.writeBytes("directory=/srv/données".getBytes(UTF_8));
    assertEquals("# groß\ndirectory=/srv/données", SettingsFile.decode(bytes.toByteArray()));
  }

  @Test
  void aVeryLongLineIsParsed() {
    String key = "x".repeat(200_000);
    assertEquals(key, SettingsFile.parse(key + "=1").get(0).key());
  }

  private static String line(String key, Random random) {
    var line = new StringBuilder(key).append(SEPARATORS.get(random.nextInt(SEPARATORS.size())));
    random.ints(random.nextInt(8), 0, PIECES.size()).mapToObj(PIECES::get).forEach(line::append);
    return line.toString();
  }
}
