package io.capstan.client.shell.interactive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.shell.CommandFailed;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ScriptLinesTest {
  private static List<String> lines(byte[] script) throws IOException {
    var source = ScriptLines.of(new ByteArrayInputStream(script));
    List<String> lines = new ArrayList<>();
    for (String line = source.next(); line != null; line = source.next()) {
      lines.add(line);
    }
    return lines;
  }

  @Test
  void allLineEndingsAndAByteOrderMarkAreAccepted() throws IOException {
    List<String> expected = List.of("put größe 1", "", "get größe");
    for (String end : List.of("\n", "\r\n", "\r")) {
      String script = String.join(end, expected);
      assertEquals(expected, lines(script.getBytes(StandardCharsets.UTF_8)));
      assertEquals(expected, lines(("\uFEFF" + script + end).getBytes(StandardCharsets.UTF_8)));
    }
  }

  @Test
  void aCarriageReturnAmongLineFeedsIsText() throws IOException {
    byte[] script = "put 'a\rb' 1\nput 'c\rd' 2\r\n".getBytes(StandardCharsets.UTF_8);
    assertEquals(List.of("put 'a\rb' 1", "put 'c\rd' 2"), lines(script));
  }

  @Test
  void aLineInAnotherEncodingIsNotRun() {
    byte[] script = "get a\nput größe 1\n".getBytes(StandardCharsets.ISO_8859_1);
    CommandFailed refused = assertThrows(CommandFailed.class, () -> lines(script));
    assertEquals("line 2 of the script is not UTF-8; it was not run", refused.getMessage());
  }
}
