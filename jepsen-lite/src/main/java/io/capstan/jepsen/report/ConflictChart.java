package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.history.Operation;
import java.util.List;

/** A zoomed-in timeline of the operations in one conflict, from invocation to completion. */
final class ConflictChart {
  private static final int LABELS = 290;
  private static final int ROW = 26;
  private static final int TOP = 6;

  private final Markup html;
  private final RunClock clock;
  private final List<Operation> operations;
  private final double from;
  private final double until;

  /** Creates a chart of one or more operations, which must be sorted by start time. */
  ConflictChart(Markup html, RunClock clock, List<Operation> conflict) {
    this.html = html;
    this.clock = clock;
    this.operations = List.copyOf(conflict);
    this.from = clock.seconds(operations.get(0).invoke().nanos());
    double end =
        operations.stream().mapToDouble(one -> clock.seconds(one.end().nanos())).max().orElse(from);
    this.until = Math.max(end, from + 1e-6);
  }

  void draw() {
    int bottom = TOP + ROW * operations.size();
    html.svg(Plot.WIDTH, bottom + 20, "Conflicting operations");
    for (int i = 0; i < operations.size(); i++) {
      drawRow(operations.get(i), TOP + i * ROW);
    }
    html.empty(
        "line.axis",
        "x1",
        "" + LABELS,
        "y1",
        "" + bottom,
        "x2",
        "" + Plot.RIGHT,
        "y2",
        "" + bottom);
    html.label("text.tick", LABELS, bottom + 15, Numbers.seconds(from));
    html.label("text.tick.end", Plot.RIGHT, bottom + 15, Numbers.seconds(until));
    html.close();
  }

  private void drawRow(Operation operation, double top) {
    String request = shortened(Marks.requestAndResponse(operation));
    String who = "process " + operation.invoke().process();
    html.label("text.label", 10, top + 17, who + ": " + request);
    double start = x(operation.invoke().nanos());
    double end = operation.unknown() ? Plot.RIGHT : x(operation.end().nanos());
    html.open(
        "rect.bar-" + Marks.word(operation.end().type()),
        "x",
        Markup.at(start),
        "y",
        Markup.at(top + 5),
        "width",
        Markup.at(Math.max(4, end - start)),
        "height",
        "16",
        "rx",
        "3");
    html.element("title", Marks.line(operation, clock)).close();
  }

  private static String shortened(String text) {
    return text.length() <= 36 ? text : text.substring(0, 35) + "…";
  }

  private double x(long nanos) {
    double part = (clock.seconds(nanos) - from) / (until - from);
    return LABELS + Math.min(1, Math.max(0, part)) * (Plot.RIGHT - LABELS);
  }
}
