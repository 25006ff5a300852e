package io.capstan.util;

import java.io.IOException;
import java.io.StringReader;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;

/** A scanner that finds the quotes and the comment of one value. */
record ValueScanner(String text, Syntax syntax) {
  enum Syntax {
    /** Quotes only. */
    ARGUMENT,
    /** Quotes and comments. */
    VARIABLE,
    /** Quotes, comments, and the escapes and continuation lines of Java properties. */
    FILE
  }

  // Word processors and languages differ in which mark opens, so any mark of a family closes.
  private static final String DOUBLE_QUOTES = "\"“”„«»";
  private static final String SINGLE_QUOTES = "'‘’‚";

  private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|\\P{Alnum})");
  private static final Pattern JOINED_SETTING =
      Pattern.compile("[^,\\s]\\s*\\\\\n\\h*[\\w-]+\\h*(=|:\\h)");

  SettingText scan() {
    int start = 0;
    while (start < text.length() && (isBlank(start) || isContinuation(start))) {
      start++;
    }
    for (String family : new String[] {DOUBLE_QUOTES, SINGLE_QUOTES}) {
      if (start < text.length() && family.indexOf(text.charAt(start)) >= 0) {
        return quoted(start + 1, family);
      }
    }
    int end = start;
    boolean afterBlank = true;
    while (end < text.length() && !(afterBlank && startsComment(end, end == start))) {
      afterBlank = isBlank(end) || isContinuation(end);
      end = next(end);
    }
    return result(text.substring(start, end), false, text.substring(end));
  }

  private SettingText quoted(int start, String family) {
    int end = start;
    while (end < text.length() && family.indexOf(text.charAt(end)) < 0) {
      end = next(end);
    }
    if (end == text.length()) {
      return result(text, false, "").withProblem("the closing quote is missing; add it");
    }
    int rest = end + 1;
    while (rest < text.length() && isBlank(rest)) {
      rest++;
    }
    if (rest < text.length() && !startsComment(rest, false)) {
      return result(text, false, "")
          .withProblem("text follows the closing quote; put one pair of quotes around the value");
    }
    return result(text.substring(start, end), true, text.substring(rest));
  }

  private boolean startsComment(int at, boolean first) {
    // A value may be a path that begins with two slashes.
    return syntax != Syntax.ARGUMENT
        && ("#;".indexOf(text.charAt(at)) >= 0 || text.startsWith(first ? "// " : "//", at));
  }

  private boolean isBlank(int at) {
    return SettingText.isBlank(text.charAt(at));
  }

  private boolean isContinuation(int at) {
    return syntax == Syntax.FILE && text.startsWith("\\\n", at);
  }

  private int next(int at) {
    boolean escape = syntax == Syntax.FILE && text.charAt(at) == '\\';
    return Math.min(text.length(), at + (escape ? 2 : 1));
  }

  private SettingText result(String value, boolean quoted, String comment) {
    if (syntax != Syntax.FILE) {
      return new SettingText(
          SettingText.trim(value), text.strip(), quoted, comment, Optional.empty());
    }
    return new SettingText(
        SettingText.trim(unescape(value)),
        unescape(text).strip(),
        quoted,
        comment,
        backslashProblem(value, comment));
  }

  private static Optional<String> backslashProblem(String value, String comment) {
    if (comment.contains("\n") || JOINED_SETTING.matcher(value).find()) {
      return Optional.of("a backslash at the end of the line joins the next line to it; remove it");
    }
    return ESCAPE.matcher(value).replaceAll("").contains("\\")
        ? Optional.of("a backslash starts an escape sequence; write / in paths, or \\\\ to keep it")
        : Optional.empty();
  }

  /** Applies the escapes of Java properties. Returns the text unchanged if one is malformed. */
  static String unescape(String escaped) {
    Properties one = new Properties();
    try {
      one.load(new StringReader("key=" + escaped));
      return one.getProperty("key", "");
    } catch (IOException | IllegalArgumentException malformed) {
      return escaped;
    }
  }
}
