package io.capstan.util;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parser for configuration files: Java properties, extended by the quotes, trailing comments
 * and {@code export} prefixes of shell and INI files.
 */
public final class SettingsFile {
  private static final String BLANK = "[\\h\\f\\p{Cf}]";
  private static final Pattern IGNORED = Pattern.compile("(?s)([#!;]|//).*|---|\\.\\.\\.|");
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?s)_*+(?:export_++)?((?:\\\\\n\\h*+|\\\\.|[^=:\\h\\f])*+)(?:_|\\\\\n)*+[=:]?(.*)"
              .replace("_", BLANK));

  /**
   * One assignment.
   *
   * @param line the number of its first line, from 1
   * @param source the text of that line, without surrounding whitespace
   */
  public record Entry(String key, SettingText text, int line, String source) {}

  private SettingsFile() {}

  /** Returns the assignments in the order of the file, including those that repeat a key. */
  public static List<Entry> parse(String text) {
    List<String> lines = text.lines().toList();
    List<Entry> entries = new ArrayList<>();
    int at = 0;
    while (at < lines.size()) {
      StringBuilder joined = new StringBuilder(lines.get(at++));
      int number = at;
      String source = SettingText.trim(joined.toString());
      if (IGNORED.matcher(source).matches() || source.equals("\\")) {
        continue;
      }
      while (continues(joined)) {
        joined.append('\n').append(at < lines.size() ? lines.get(at++) : "");
      }
      entries.add(entry(joined.toString(), number, source));
    }
    return entries;
  }

  private static boolean continues(CharSequence line) {
    int backslashes = 0;
    while (backslashes < line.length() && line.charAt(line.length() - 1 - backslashes) == '\\') {
      backslashes++;
    }
    return backslashes % 2 == 1;
  }

  private static Entry entry(String assignment, int line, String source) {
    Matcher parts = ASSIGNMENT.matcher(assignment);
    if (!parts.matches()) {
      throw new AssertionError("every part of the pattern is optional");
    }
    SettingText value = new ValueScanner(parts.group(2), ValueScanner.Syntax.FILE).scan();
    return new Entry(ValueScanner.unescape(parts.group(1)), value, line, source);
  }

  /**
   * Decodes UTF-8, UTF-16 or UTF-32, with or without a byte-order mark. A line that is not valid
   * UTF-8 is read as Windows-1252, which includes the letters of Latin-1. The fallback is per line,
   * so that a comment added in another editor cannot change a path.
   */
  public static String decode(byte[] bytes) {
    String start = HexFormat.of().formatHex(bytes, 0, Math.min(4, bytes.length));
    if (start.matches("0000....|....0000")) {
      return new String(bytes, Charset.forName(start.startsWith("0000") ? "UTF-32BE" : "UTF-32LE"));
    }
    if (start.matches("(feff|00).*")) {
      return new String(bytes, UTF_16BE);
    }
    if (start.matches("(fffe|..00).*")) {
      return new String(bytes, UTF_16LE);
    }
    return new String(bytes, ISO_8859_1)
        .substring(start.startsWith("efbbbf") ? 3 : 0)
        .lines()
        .map(line -> decodeLine(line.getBytes(ISO_8859_1)))
        .collect(joining("\n"));
  }

  private static String decodeLine(byte[] line) {
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(line)).toString();
    } catch (CharacterCodingException notUtf8) {
      return new String(line, Charset.forName("windows-1252"));
    }
  }
}
