package io.capstan.client.bench;

import io.capstan.client.html.Markup;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * An SVG line chart over evenly spaced points. The vertical axis starts at 0.
 *
 * @param labels returns the label of a point by index
 */
record Chart(String title, IntFunction<String> labels, List<Line> lines) {
  private static final int LEFT = 70;
  private static final int WIDTH = 700;
  private static final int TOP = 10;
  private static final int HEIGHT = 200;
  private static final int LABELS_MAX = 10;
  private static final List<String> COLOURS = List.of("#0072b2", "#d55e00", "#009e73");

  record Line(String name, List<Double> values) {}

  void write(Markup html) {
    int points = lines.get(0).values().size();
    double highest =
        lines.stream().flatMap(line -> line.values().stream()).mapToDouble(v -> v).max().orElse(0);
    double step = step(highest);
    int steps = Math.max(1, (int) Math.ceil(highest / step));
    html.element("h2", title).open("p");
    for (int i = 0; i < lines.size(); i++) {
      html.element("b", "—", "style", "color:" + COLOURS.get(i));
      html.text(" " + lines.get(i).name() + " ");
    }
    html.close().svg(800, 240, title).line();
    for (int i = 0; i <= steps; i++) {
      double y = y(i, steps);
      html.segment("grid", LEFT, y, LEFT + WIDTH, y);
      html.label("text.end", LEFT - 8, y + 4, number(i * step));
    }
    for (int i = 0; i < points; i += (points + LABELS_MAX - 1) / LABELS_MAX) {
      html.label("text.mid", x(i, points), TOP + HEIGHT + 20, labels.apply(i));
    }
    for (int i = 0; i < lines.size(); i++) {
      StringJoiner path = new StringJoiner(" ");
      List<Double> values = lines.get(i).values();
      // a single point is drawn as a horizontal line
      for (int at = 0; at < Math.max(2, points) && points > 0; at++) {
        double value = values.get(Math.min(at, points - 1));
        path.add(Markup.at(x(at, points)) + "," + Markup.at(y(value, steps * step)));
      }
      html.empty("polyline", "stroke", COLOURS.get(i), "points", path.toString()).line();
    }
    html.close().line();
  }

  /** Returns a grid step (1, 2 or 5 times 10^n) that reaches {@code highest} within five steps. */
  private static double step(double highest) {
    if (highest <= 0) {
      return 1;
    }
    double power = Math.pow(10, Math.floor(Math.log10(highest / 5)));
    return power
        * IntStream.of(1, 2, 5).filter(n -> 5 * n * power >= highest).findFirst().orElse(10);
  }

  private static double x(int point, int points) {
    return LEFT + (double) WIDTH * point / Math.max(1, points - 1);
  }

  private static double y(double value, double top) {
    return TOP + HEIGHT * (1 - value / top);
  }

  private static String number(double value) {
    return value >= 1000
        ? String.format(Locale.ROOT, "%,.0f", value)
        : BigDecimal.valueOf(value).round(new MathContext(3)).stripTrailingZeros().toPlainString();
  }
}
