package io.capstan.jepsen.history.foreign;

import io.capstan.jepsen.history.Position;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A streaming parser for EDN (github.com/edn-format/edn). Tags are dropped, so a record is read as
 * a plain map. Not thread-safe.
 */
public final class EdnReader {
  /** The maximum nesting depth, which prevents a stack overflow. */
  private static final int DEPTH_MAX = 100;

  private static final String CLOSING = ")]}";

  private final EdnText text;
  private int depth;

  public EdnReader(Reader in) {
    this(new EdnText(in));
  }

  EdnReader(EdnText text) {
    this.text = text;
  }

  /**
   * Parses a string that contains exactly one datum.
   *
   * @throws io.capstan.jepsen.history.MalformedHistoryException if the string contains anything
   *     else
   */
  public static Datum parse(String edn) {
    try {
      EdnReader reader = new EdnReader(new StringReader(edn));
      Datum datum = reader.read();
      if (reader.text.skipBlank() != EdnText.END) {
        throw reader.text.malformedAt(reader.text.position(), "more than one value: " + edn);
      }
      return datum;
    } catch (IOException e) {
      throw new UncheckedIOException("a string cannot be read", e);
    }
  }

  /**
   * Reads the next datum.
   *
   * @throws io.capstan.jepsen.history.MalformedHistoryException if it is missing or malformed
   */
  public Datum read() throws IOException {
    int c = text.skipBlank();
    Position start = text.position();
    if (++depth > DEPTH_MAX) {
      throw text.malformedAt(start, "nested more than " + DEPTH_MAX + " deep");
    }
    Datum datum =
        switch (c) {
          case EdnText.END ->
              throw text.malformedAt(start, "unexpected end of input; expected a value");
          case '(', '[' -> new Datum.Items(items(start));
          case '{' -> table(start);
          case '"' -> new Datum.Text(string(start));
          case '#' -> dispatch();
          case '\\' -> new Datum.Atom("\\" + character(start));
          case ')', ']', '}' ->
              throw text.malformedAt(
                  start, "\"" + (char) c + "\" has no matching opening delimiter");
          default -> atom(token());
        };
    depth--;
    return datum;
  }

  private List<Datum> items(Position start) throws IOException {
    char open = (char) text.read();
    char close = open == '(' ? ')' : open == '[' ? ']' : '}';
    List<Datum> items = new ArrayList<>();
    for (int c = nextItem(start); c != close; c = nextItem(start)) {
      if (CLOSING.indexOf(c) >= 0) {
        throw text.malformedAt(
            text.position(), "\"" + (char) c + "\" where \"" + close + "\" is expected");
      }
      items.add(read());
    }
    text.read();
    return items;
  }

  /** Peeks at the first character of a collection's next item, or at its closing delimiter. */
  private int nextItem(Position start) throws IOException {
    int c = skipDiscarded();
    if (c == EdnText.END) {
      throw text.malformedAt(
          text.position(), "unexpected end of input in the collection that opens at " + start);
    }
    return c;
  }

  /** Skips whitespace and forms discarded by {@code #_}, and peeks at the next character. */
  int skipDiscarded() throws IOException {
    int c = text.skipBlank();
    while (c == '#') {
      text.read();
      if (text.peek() != '_') {
        text.unread('#');
        return c;
      }
      text.read();
      read();
      c = text.skipBlank();
    }
    return c;
  }

  private Datum table(Position start) throws IOException {
    List<Datum> items = items(start);
    if (items.size() % 2 != 0) {
      throw text.malformedAt(start, "a map with a key that has no value");
    }
    Map<String, Datum> fields = new HashMap<>();
    for (int i = 0; i < items.size(); i += 2) {
      String key = String.valueOf(items.get(i).plain());
      if (fields.put(key, items.get(i + 1)) != null) {
        throw text.malformedAt(start, "\"" + key + "\" appears twice in a map");
      }
    }
    return new Datum.Table(fields);
  }

  private Datum dispatch() throws IOException {
    if (skipDiscarded() != '#') {
      return read();
    }
    text.read();
    Position start = text.position();
    if (text.peek() == '{') {
      return new Datum.Items(items(start));
    }
    String tag = token();
    return tag.startsWith("#") ? new Datum.Atom(tag) : read();
  }

  private String string(Position start) throws IOException {
    StringBuilder string = new StringBuilder();
    text.read();
    for (int c = text.read(); c != '"'; c = text.read()) {
      if (c == EdnText.END) {
        throw text.malformedAt(
            text.position(), "unexpected end of input in the string that opens at " + start);
      }
      string.append(c == '\\' ? escaped(start) : (char) c);
    }
    return string.toString();
  }

  private char escaped(Position start) throws IOException {
    int c = text.read();
    return switch (c) {
      case 'n' -> '\n';
      case 't' -> '\t';
      case 'r' -> '\r';
      case 'b' -> '\b';
      case 'f' -> '\f';
      case '"', '\\', '/' -> (char) c;
      case 'u' -> unicode(start);
      default -> throw text.malformedAt(start, "a string with an unknown escape");
    };
  }

  private char unicode(Position start) throws IOException {
    int value = 0;
    for (int i = 0; i < 4; i++) {
      int digit = Character.digit(text.read(), 16);
      if (digit < 0) {
        throw text.malformedAt(
            start, "\\u in a string must be followed by four hexadecimal digits");
      }
      value = value * 16 + digit;
    }
    return (char) value;
  }

  /** Reads a character literal, such as {@code \a}, {@code \newline} or an escaped bracket. */
  private String character(Position start) throws IOException {
    text.read();
    int first = text.read();
    if (first == EdnText.END) {
      throw text.malformedAt(start, "unexpected end of input in a character literal");
    }
    return (char) first + (Character.isLetterOrDigit(text.peek()) ? token() : "");
  }

  private String token() throws IOException {
    StringBuilder token = new StringBuilder();
    int c = text.read();
    while (!endsToken(c)) {
      token.append((char) c);
      c = text.read();
    }
    text.unread(c);
    return token.toString();
  }

  private static boolean endsToken(int c) {
    return switch (c) {
      case EdnText.END, '(', ')', '[', ']', '{', '}', '"', ',', ';' -> true;
      default -> Character.isWhitespace(c);
    };
  }

  private static Datum atom(String token) {
    if (token.startsWith(":")) {
      return new Datum.Atom(token.substring(1));
    }
    boolean big = token.length() > 1 && token.endsWith("N") && isDigits(token, token.length() - 1);
    return new Datum.Atom(big ? token.substring(0, token.length() - 1) : token);
  }

  private static boolean isDigits(String token, int length) {
    return token
        .substring(token.startsWith("-") ? 1 : 0, length)
        .chars()
        .allMatch(Character::isDigit);
  }
}
