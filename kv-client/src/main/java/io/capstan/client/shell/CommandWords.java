package io.capstan.client.shell;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Strict UTF-8 decoding of command-line arguments, regardless of the locale. The JVM substitutes
 * U+FFFD for undecodable bytes, which could map two distinct keys to the same string, so such
 * arguments are rejected.
 */
final class CommandWords {
  private static final Path PROC_CMDLINE = Path.of("/proc/self/cmdline");
  private static final char REPLACEMENT = '\uFFFD';
  private static final String VARIABLE_PREFIX = "KV_";

  private CommandWords() {}

  /**
   * Returns the arguments of this process, decoded as UTF-8.
   *
   * @param decoded the arguments as decoded by the JVM
   * @throws CommandFailed if an argument or a {@code KV_} environment variable is not valid UTF-8
   */
  static String[] ofProcess(String[] decoded, Map<String, String> environment) {
    environment.forEach(CommandWords::requireReadable);
    boolean ascii = true;
    for (String word : decoded) {
      ascii &= word.chars().allMatch(c -> c < 0x80 && c != '?');
    }
    return ascii ? decoded : fromProcCmdline(decoded);
  }

  private static String[] fromProcCmdline(String[] decoded) {
    byte[] line;
    try {
      line = Files.readAllBytes(PROC_CMDLINE);
    } catch (IOException notLinux) {
      return requireDecoded(decoded);
    }
    return last(decoded.length, line)
        .map(CommandWords::utf8)
        .orElseGet(() -> requireDecoded(decoded));
  }

  /** Returns the last {@code count} NUL-terminated arguments, or empty if there are fewer. */
  static Optional<List<byte[]>> last(int count, byte[] line) {
    List<byte[]> words = new ArrayList<>();
    int begin = 0;
    for (int i = 0; i < line.length; i++) {
      if (line[i] == 0) {
        words.add(Arrays.copyOfRange(line, begin, i));
        begin = i + 1;
      }
    }
    return words.size() < count
        ? Optional.empty()
        : Optional.of(words.subList(words.size() - count, words.size()));
  }

  static String[] utf8(List<byte[]> words) {
    return words.stream().map(CommandWords::utf8).toArray(String[]::new);
  }

  private static String utf8(byte[] word) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(word)).toString();
    } catch (CharacterCodingException e) {
      throw notUtf8("'" + new String(word, StandardCharsets.UTF_8) + "'");
    }
  }

  /** Rejects arguments containing U+FFFD. Used when the raw bytes are unavailable. */
  private static String[] requireDecoded(String[] decoded) {
    for (String word : decoded) {
      if (word.indexOf(REPLACEMENT) >= 0) {
        throw notUtf8("'" + word + "'");
      }
    }
    return decoded;
  }

  private static void requireReadable(String variable, String value) {
    if (variable.startsWith(VARIABLE_PREFIX) && value.indexOf(REPLACEMENT) >= 0) {
      throw notUtf8(variable + "='" + value + "'");
    }
  }

  private static CommandFailed notUtf8(String what) {
    return CommandFailed.usage(
        what + " is not valid UTF-8",
        "pass binary keys with --key-hex and binary values with --file or a pipe; file names must"
            + " be UTF-8");
  }
}
