package io.capstan.client;

import io.capstan.transport.CertificateFileException;
import io.capstan.transport.SecretFiles;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A parser of bearer tokens. It throws {@link IllegalArgumentException} without quoting them. */
final class TokenText {
  /** Whitespace and invisible characters, such as a byte-order mark. */
  private static final String PADDING = "[\\p{javaWhitespace}\\p{Z}\\p{Cf}]*";

  private static final Pattern TOKEN = Pattern.compile(PADDING + "([!-~]{1,512})" + PADDING);

  private TokenText() {}

  static String parse(String text) {
    Objects.requireNonNull(text, "the token is null; check the variable that supplies it");
    if (text.strip().regionMatches(true, 0, "Bearer ", 0, "Bearer ".length())) {
      throw new IllegalArgumentException("malformed token: leave out the word Bearer");
    }
    Matcher token = TOKEN.matcher(text);
    if (!token.matches()) {
      String problem = text.isBlank() ? "empty" : "not one word of at most 512 ASCII characters";
      throw new IllegalArgumentException(
          "malformed token: it is " + problem + "; create one with kv user token NAME");
    }
    return token.group(1);
  }

  static String read(Path file) {
    try {
      return parse(SecretFiles.text(file));
    } catch (CertificateFileException e) {
      throw new IllegalArgumentException("the token cannot be read: " + e.getMessage(), e);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
    }
  }
}
