package io.capstan.client.html;

import java.math.BigDecimal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;

/**
 * A builder of an HTML page with inline SVG that is also well-formed XML. All text and attribute
 * values are escaped. A tag may include CSS classes: {@code td.number} produces {@code <td
 * class="number">}. Not thread-safe.
 */
public final class Markup {
  private static final String POLICY = "default-src 'none'; style-src 'unsafe-inline'";

  private final StringBuilder out = new StringBuilder("<!DOCTYPE html>\n");
  private final Deque<String> open = new ArrayDeque<>();

  /**
   * Writes the head of a self-contained page and opens its body.
   *
   * @param css the style sheet, which is not escaped and must not contain XML markup characters
   */
  public Markup(String title, String css) {
    open("html", "xmlns", "http://www.w3.org/1999/xhtml", "lang", "en");
    open("head").empty("meta", "charset", "utf-8");
    empty("meta", "http-equiv", "Content-Security-Policy", "content", POLICY);
    empty("meta", "name", "viewport", "content", "width=device-width, initial-scale=1");
    empty("meta", "name", "color-scheme", "content", "light dark");
    element("title", title);
    out.append("<style>\n").append(css).append("</style>");
    close().line().open("body");
  }

  /** Opens an element. The attributes are alternating names and values. */
  public Markup open(String tag, String... attributes) {
    String[] words = tag.split("\\.", -1);
    begin(words, attributes);
    out.append('>');
    open.push(words[0]);
    return this;
  }

  /** Closes the innermost open element. */
  public Markup close() {
    out.append("</").append(open.pop()).append('>');
    return this;
  }

  /** Writes a self-closing element, such as an HTML void element or an SVG shape. */
  public Markup empty(String tag, String... attributes) {
    begin(tag.split("\\.", -1), attributes);
    out.append("/>");
    return this;
  }

  /** Writes an element that contains only text. */
  public Markup element(String tag, String text, String... attributes) {
    return open(tag, attributes).text(text).close();
  }

  public Markup text(String text) {
    out.append(escaped(text));
    return this;
  }

  /** Writes a newline to make the page source readable. */
  public Markup line() {
    out.append('\n');
    return this;
  }

  /** Opens an SVG image that scales to its container. */
  public Markup svg(int width, int height, String label) {
    return open(
        "svg", "viewBox", "0 0 " + width + " " + height, "role", "img", "aria-label", label);
  }

  /** Draws an SVG line with the given CSS class. */
  public Markup segment(String kind, double fromX, double fromY, double toX, double toY) {
    return empty("line." + kind, "x1", at(fromX), "y1", at(fromY), "x2", at(toX), "y2", at(toY));
  }

  /** Draws SVG text with its baseline at y. */
  public Markup label(String tag, double x, double y, String text) {
    return element(tag, text, "x", at(x), "y", at(y));
  }

  /** Formats a coordinate, rounded to at most one decimal place. */
  public static String at(double coordinate) {
    return BigDecimal.valueOf(Math.round(coordinate * 10), 1).stripTrailingZeros().toPlainString();
  }

  /**
   * Replaces control, bidirectional, invisible and unencodable characters with {@code \}{@code u}
   * followed by the hexadecimal code point.
   */
  public static String visible(String text) {
    StringBuilder shown = new StringBuilder(text.length());
    text.codePoints()
        .forEach(one -> {
          if (harmless(one)) {
            shown.appendCodePoint(one);
          } else {
            shown.append(String.format(Locale.ROOT, "\\u%04x", one));
          }
        });
    return shown.toString();
  }

  private static boolean harmless(int one) {
    return switch (Character.getType(one)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.SURROGATE,
          Character.UNASSIGNED,
          Character.PRIVATE_USE,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      default -> true;
    };
  }

  private void begin(String[] words, String... attributes) {
    out.append('<').append(words[0]);
    for (int i = 1; i < words.length; i++) {
      out.append(i == 1 ? " class=\"" : " ").append(words[i]);
    }
    out.append(words.length > 1 ? "\"" : "");
    for (int i = 0; i < attributes.length; i += 2) {
      out.append(' ').append(attributes[i]).append("=\"").append(escaped(attributes[i + 1]));
      out.append('"');
    }
  }

  private static String escaped(String text) {
    return visible(text)
        .replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;")
        .replace("'", "&#39;");
  }

  /**
   * Closes the body and returns the page.
   *
   * @throws IllegalStateException if the body is not the innermost open element
   */
  public String finish() {
    if (open.size() != 2) {
      throw new IllegalStateException("unbalanced elements: " + open);
    }
    return close().close().line().out.toString();
  }
}
