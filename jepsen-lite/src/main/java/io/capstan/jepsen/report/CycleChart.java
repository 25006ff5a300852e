package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.transaction.Anomaly;

/** The picture of a dependency cycle: a column of transactions, and an arrow back to the first. */
record CycleChart(Markup html, Anomaly anomaly) {
  private static final int WIDTH = 900;
  private static final int MARGIN = 16;
  private static final int LEFT = 64;
  private static final int ARROW_X = LEFT + 40;
  private static final int BOX_HEIGHT = 54;
  private static final int ROW_HEIGHT = 108;
  private static final int CHARS_MAX = 105;

  void draw() {
    int count = anomaly.cycle().size();
    html.svg(WIDTH, top(count), anomaly.headline());
    for (int i = 0; i < count; i++) {
      drawBox(anomaly.transactions().get(i), top(i));
      drawArrow(anomaly.cycle().get(i), top(i) + BOX_HEIGHT, i == count - 1);
    }
    html.close();
  }

  private static int top(int row) {
    return MARGIN + row * ROW_HEIGHT;
  }

  private void drawBox(Anomaly.Participant transaction, int y) {
    html.empty(
        "rect.transaction",
        "x",
        Markup.at(LEFT),
        "y",
        Markup.at(y),
        "rx",
        "8",
        "width",
        Markup.at(WIDTH - LEFT - MARGIN),
        "height",
        Markup.at(BOX_HEIGHT));
    html.label("text.fault", LEFT + 14, y + 22, transaction.heading());
    html.label("text.label", LEFT + 14, y + 41, fitted(String.join(", ", transaction.steps())));
  }

  private void drawArrow(Anomaly.Dependency edge, int y, boolean closing) {
    int tipY = closing ? MARGIN + BOX_HEIGHT / 2 : y + ROW_HEIGHT - BOX_HEIGHT;
    String route = closing ? "v36H" + MARGIN + "V" + tipY + "H" + (LEFT - 8) : "V" + (tipY - 8);
    String head =
        closing ? LEFT + " " + tipY + "l-11 -6v12z" : ARROW_X + " " + tipY + "l-6 -11h12z";
    html.empty("path.dependency." + edge.kind(), "d", "M" + ARROW_X + " " + y + route);
    html.empty("path.arrowhead", "d", "M" + head);
    html.label("text.label", ARROW_X + 16, y + 30, fitted(edge.kind() + ": " + edge.reason()));
  }

  private static String fitted(String text) {
    String shown = Markup.visible(text);
    return shown.length() <= CHARS_MAX ? shown : shown.substring(0, CHARS_MAX) + "…";
  }
}
