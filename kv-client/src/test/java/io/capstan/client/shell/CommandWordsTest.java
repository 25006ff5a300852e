package io.capstan.client.shell;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CommandWordsTest {
  private static final byte[] LINE = "java\0Kv\0put\0größe\0\0".getBytes(StandardCharsets.UTF_8);

  @Test
  void theLastArgumentsAreDecodedFromTheRawCommandLine() {
    List<byte[]> words = CommandWords.last(3, LINE).orElseThrow();
    assertArrayEquals(new String[] {"put", "größe", ""}, CommandWords.utf8(words));
    assertTrue(CommandWords.last(6, LINE).isEmpty(), "the line has only five words");
  }

  @Test
  void anArgumentWithInvalidUtf8IsRefused() {
    byte[] latin1 = "x:é".getBytes(StandardCharsets.ISO_8859_1);
    CommandFailed refused =
        assertThrows(CommandFailed.class, () -> CommandWords.utf8(List.of(latin1)));
    assertEquals("'x:\uFFFD' is not valid UTF-8", refused.getMessage());
    assertTrue(refused.hint().contains("--key-hex"), refused.hint());
  }

  @Test
  void aKvVariableWithInvalidUtf8IsRefused() {
    CommandFailed refused =
        assertThrows(
            CommandFailed.class,
            () -> CommandWords.ofProcess(new String[0], Map.of("KV_HOME", "/caf\uFFFD")));
    assertEquals("KV_HOME='/caf\uFFFD' is not valid UTF-8", refused.getMessage());
    assertArrayEquals(
        new String[] {"get"},
        CommandWords.ofProcess(new String[] {"get"}, Map.of("OTHER", "\uFFFD")));
  }
}
