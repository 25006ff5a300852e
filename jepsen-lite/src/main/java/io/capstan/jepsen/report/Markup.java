package io.capstan.jepsen.report;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A builder of HTML that is also well-formed XML. All text and attribute values are escaped. A tag
 * may include CSS classes: {@code td.number} produces {@code <td class="number">}.
 *
 * <p>Thread safety: not thread-safe.
 */
final class Markup {
  private final StringBuilder out = new StringBuilder();
  private final Deque<String> open = new ArrayDeque<>();

  /**
   * Opens an element.
   *
   * @param attributes alternating names and values
   */
  Markup open(String tag, String... attributes) {
    String[] words = tag.split("\\.", -1);
    begin(words, attributes);
    out.append('>');
    open.push(words[0]);
    return this;
  }

  /** Closes the innermost open element. */
  Markup close() {
    out.append("</").append(open.pop()).append('>');
    return this;
  }

  /** Writes a self-closing element, such as an HTML void element or an SVG shape. */
  Markup empty(String tag, String... attributes) {
    begin(tag.split("\\.", -1), attributes);
    out.append("/>");
    return this;
  }

  /** Writes an element that contains only text. */
  Markup element(String tag, String text, String... attributes) {
    return open(tag, attributes).text(text).close();
  }

  Markup text(String text) {
    out.append(escaped(text));
    return this;
  }

  /** Writes a newline to make the page source readable. */
  Markup line() {
    out.append('\n');
    return this;
  }

  /** Writes a style sheet without escaping. It must not contain XML markup characters. */
  Markup style(String css) {
    out.append("<style>\n").append(css).append("</style>");
    return this;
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
    return PlainText.visible(text)
        .replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;")
        .replace("'", "&#39;");
  }

  /**
   * Returns the markup written so far.
   *
   * @throws IllegalStateException if an element is still open
   */
  String page() {
    if (!open.isEmpty()) {
      throw new IllegalStateException("unclosed elements: " + open);
    }
    return out.toString();
  }
}
