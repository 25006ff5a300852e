package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import java.util.List;

/** A writer for one HTML table. Not thread-safe. */
final class HtmlTable implements AutoCloseable {
  private final Markup html;

  /**
   * Opens a table that scrolls horizontally on narrow screens.
   *
   * @param tag {@code table} followed by its CSS classes
   */
  HtmlTable(Markup html, String tag, String caption, List<String> headings) {
    this.html = html;
    html.open("div.scroll", "tabindex", "0", "role", "region", "aria-label", caption).open(tag);
    html.element("caption", caption).open("thead").open("tr");
    headings.forEach(heading -> html.element("th", heading, "scope", "col"));
    html.close().close().open("tbody");
  }

  /** Writes a row of text cells, the first of which is the row header. */
  void row(String... cells) {
    row(() -> cell(cells));
  }

  void row(Runnable cells) {
    html.open("tr");
    cells.run();
    html.close().line();
  }

  private void cell(String... cells) {
    for (int i = 0; i < cells.length; i++) {
      if (i == 0) {
        head(cells[i]);
      } else {
        html.element("td", cells[i]);
      }
    }
  }

  void head(String text) {
    html.element("th", text, "scope", "row");
  }

  @Override
  public void close() {
    html.close().close().close().line();
  }
}
