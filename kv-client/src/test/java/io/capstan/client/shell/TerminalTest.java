package io.capstan.client.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TerminalTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @Test
  void aMessageStartsOnANewLineIfBothStreamsGoToOnePlace() {
    printValueAndMessages(true);

    assertEquals("value", out.toString(UTF_8));
    assertEquals("\none\ntwo\n", err.toString(UTF_8));
  }

  @Test
  void separateStreamsGetNoEmptyLine() {
    printValueAndMessages(false);

    assertEquals("one\ntwo\n", err.toString(UTF_8));
  }

  private void printValueAndMessages(boolean joined) {
    var terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(out, () -> joined),
            new PrintStream(err, true, UTF_8),
            Terminal.Interactive.NONE,
            Map.of());
    terminal.out().print("value");
    terminal.say("one");
    terminal.say("two");
  }
}
