package io.capstan.client.shell.interactive;

import io.capstan.client.shell.CommandFailed;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A script reader that accepts any line terminator. A bare {@code \r} is a terminator only if the
 * first line ends with one. A line that is not valid UTF-8 aborts the script before the line runs,
 * because replacing a character would change a key.
 */
final class ScriptLines implements LineSource {
  private static final char BOM = '\uFEFF';
  private static final int AHEAD_MAX = 4096;

  private final InputStream in;
  private int number;
  private boolean afterReturn;

  /** Whether a line feed has been seen as a line terminator. */
  private boolean lineFeeds;

  private ScriptLines(InputStream in) {
    this.in = new BufferedInputStream(in);
  }

  /** Returns a source that reads lines lazily from the stream. */
  static LineSource of(InputStream in) {
    return new ScriptLines(in);
  }

  @Override
  public @Nullable String next() throws IOException {
    var line = new ByteArrayOutputStream();
    int next = in.read();
    if (afterReturn && next == '\n') {
      lineFeeds = true;
      next = in.read();
    }
    afterReturn = false;
    if (next < 0) {
      return null;
    }
    for (; next >= 0 && next != '\n' && !(next == '\r' && endsLine()); next = in.read()) {
      line.write(next);
    }
    lineFeeds |= next == '\n';
    // Skip any following line feed on the next call, so that this call does not block.
    afterReturn = next == '\r';
    number++;
    String text = decode(line.toByteArray());
    return number == 1 && !text.isEmpty() && text.charAt(0) == BOM ? text.substring(1) : text;
  }

  /**
   * Returns true if the carriage return just read ends the line. Blocks for the next byte only if
   * the script is known to use line feeds.
   */
  private boolean endsLine() throws IOException {
    in.mark(AHEAD_MAX);
    int next = lineFeeds || in.available() > 0 ? in.read() : -1;
    boolean ends = next < 0 || next == '\n';
    for (int i = 1; !ends && !lineFeeds && i < AHEAD_MAX && in.available() > 0; i++) {
      lineFeeds = in.read() == '\n';
    }
    in.reset();
    return ends || !lineFeeds;
  }

  private String decode(byte[] line) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(line)).toString();
    } catch (CharacterCodingException e) {
      throw CommandFailed.usage(
          "line " + number + " of the script is not UTF-8; it was not run",
          "save the script as UTF-8, and pass binary keys with --key-hex");
    }
  }
}
