package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.List;

/** A chart of when each operation of a lane was in flight, by node and outcome. */
final class TimelineChart {
  /** The maximum number of conflicting operations that get their own tooltip. */
  private static final int TITLES_MAX = 200;

  private static final int TOP = 22;
  private static final int ROW = 8;
  private static final int GAP = 8;

  private final Plot plot;
  private final LaneFacts lane;
  private final List<TimelineRows> nodes;
  private int titled;

  TimelineChart(Plot plot, LaneFacts lane, List<String> nodes) {
    this.plot = plot;
    this.lane = lane;
    this.nodes = TimelineRows.of(nodes, lane.result().operations());
  }

  void draw(Slots slots) {
    int rows = nodes.stream().mapToInt(node -> node.rows().size()).sum();
    int bottom = TOP + rows * ROW + nodes.size() * GAP;
    plot.html().svg(Plot.WIDTH, bottom + 22, "Timeline of lane " + lane.name());
    plot.shadeFaults(TOP, bottom);
    plot.drawFaultNames(TOP - 7);
    double top = TOP;
    for (TimelineRows node : nodes) {
      double next = top + node.rows().size() * ROW + GAP;
      drawBackground(node, top, next);
      top = next;
    }
    plot.drawTimeAxis(TOP, bottom);
    drawSlotTitles(slots, bottom);
    top = TOP;
    for (TimelineRows node : nodes) {
      drawOperations(node, top + GAP / 2.0);
      top += node.rows().size() * ROW + GAP;
    }
    plot.html().close();
  }

  /** Returns the resolution, below which operations with the same outcome share a mark. */
  long markNanos() {
    return plot.unitNanos();
  }

  private void drawBackground(TimelineRows node, double top, double bottom) {
    plot.shadeAffectedNode(node.node(), top, bottom);
    plot.html().segment("grid", Plot.LEFT, bottom, Plot.RIGHT, bottom);
    String name = node.node().isEmpty() ? "any node" : PlainText.abbreviate(node.node());
    plot.html().label("text.tick.end", Plot.LEFT - 6, (top + bottom) / 2 + 4, name);
  }

  private void drawSlotTitles(Slots slots, double bottom) {
    for (int i = 0; i < slots.slots().size(); i++) {
      double from = plot.x(i * slots.seconds());
      double until = plot.x((i + 1) * slots.seconds());
      plot.html()
          .open(
              "rect.slot",
              "x",
              Markup.at(from),
              "y",
              String.valueOf(TOP),
              "width",
              Markup.at(until - from),
              "height",
              Markup.at(bottom - TOP))
          .element("title", RateChart.title(slots, i))
          .close();
    }
  }

  private void drawOperations(TimelineRows node, double top) {
    double y = top + ROW / 2.0;
    for (List<Operation> row : node.rows()) {
      plot.drawPath("ok", bars(row, Event.Type.OK, y));
      plot.drawPath("info", bars(row, Event.Type.INFO, y));
      plot.drawPath("info-end", ends(row, y));
      plot.drawPath("fail", crosses(row, y));
      drawConflicts(row, y);
      y += ROW;
    }
  }

  private CharSequence bars(List<Operation> row, Event.Type type, double y) {
    StringBuilder data = new StringBuilder();
    double drawnUntil = -1;
    for (Operation operation : row) {
      double from = plot.x(operation.invoke().nanos());
      double until = Math.max(from + 1, plot.x(operation.end().nanos()));
      if (operation.end().type() == type && until > drawnUntil) {
        boolean apart = from > drawnUntil;
        data.append(apart ? "M" + Markup.at(from) + " " + Markup.at(y) : "");
        data.append('H').append(Markup.at(until));
        drawnUntil = until;
      }
    }
    return data;
  }

  private CharSequence ends(List<Operation> row, double y) {
    StringBuilder data = new StringBuilder();
    double last = -1;
    for (Operation operation : row) {
      double x = plot.x(operation.end().nanos());
      if (operation.unknown() && x >= last + 1) {
        data.append('M').append(Markup.at(x)).append(' ').append(Markup.at(y - 3));
        data.append("l3 3-3 3-3-3z");
        last = x;
      }
    }
    return data;
  }

  private CharSequence crosses(List<Operation> row, double y) {
    StringBuilder data = new StringBuilder();
    double last = -1;
    for (Operation operation : row) {
      double x = plot.x(operation.end().nanos());
      if (operation.end().type() == Event.Type.FAIL && x >= last + 1) {
        data.append('M').append(Markup.at(x - 2.5)).append(' ').append(Markup.at(y - 2.5));
        data.append("l5 5m0-5l-5 5");
        last = x;
      }
    }
    return data;
  }

  private void drawConflicts(List<Operation> row, double y) {
    for (Operation operation : row) {
      if (lane.inConflict(operation)) {
        double from = plot.x(operation.invoke().nanos());
        double width = Math.max(4, plot.x(operation.end().nanos()) - from);
        String[] attributes = {
          "x", Markup.at(from), "y", Markup.at(y - 4), "width", Markup.at(width), "height", "8"
        };
        if (titled++ < TITLES_MAX) {
          plot.html().open("rect.conflict", attributes);
          plot.html().element("title", Marks.line(operation, plot.clock())).close();
        } else {
          plot.html().empty("rect.conflict", attributes);
        }
      }
    }
  }
}
