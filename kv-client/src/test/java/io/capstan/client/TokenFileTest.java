package io.capstan.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenFileTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void encodingAndPaddingAreIgnored(String charset) throws IOException {
    for (String text : List.of("a.b", "\uFEFFa.b\r\n", "\n \ta.b\u00a0\u200b\n\n")) {
      Path file = Files.writeString(directory.resolve("token"), text, Charset.forName(charset));
      assertEquals("a.b", TokenText.read(file));
      assertEquals("a.b", TokenText.parse(text));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "secret\nsecret", "Bearer secret", "secret\u00e9", "secret\0"})
  void aMalformedTokenIsRefusedWithoutBeingShown(String text) throws IOException {
    Path file = Files.writeString(directory.resolve("token"), text, ISO_8859_1);
    var failure =
        assertThrows(IllegalArgumentException.class, () -> CapstanClient.builder().tokenFile(file));
    String message = String.valueOf(failure.getMessage());
    assertTrue(message.startsWith(file + ": malformed token"), message);
    assertFalse(message.contains("secret"), message);
  }
}
