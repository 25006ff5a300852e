package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import java.util.List;

/** The frame, time axis and fault shading shared by all charts over time. Not thread-safe. */
final class Plot {
  static final int WIDTH = 900;
  static final int LEFT = 76;
  static final int RIGHT = WIDTH - 12;

  private static final int TICKS_MAX = 12;
  private static final int NAMES_MAX = 4;
  private static final double[] STEPS = {
    0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 14_400
  };

  private final Markup html;
  private final RunClock clock;
  private final List<FaultSpan> faults;

  Plot(Markup html, RunClock clock, List<FaultSpan> faults) {
    this.html = html;
    this.clock = clock;
    this.faults = List.copyOf(faults);
  }

  Markup html() {
    return html;
  }

  RunClock clock() {
    return clock;
  }

  /** Returns the x coordinate of a time, clamped to the duration of the run. */
  double x(double seconds) {
    double part = Math.min(1, Math.max(0, seconds / clock.seconds()));
    return LEFT + part * (RIGHT - LEFT);
  }

  double x(long nanos) {
    return x(clock.seconds(nanos));
  }

  /** Returns the nanoseconds per unit of width. */
  long unitNanos() {
    return Math.round(clock.seconds() * 1e9 / (RIGHT - LEFT));
  }

  /** Shades each fault: hatched until it takes effect, then solid. */
  void shadeFaults(double top, double bottom) {
    for (FaultSpan fault : faults) {
      html.open("g").element("title", fault.title());
      drawBox("wait", fault.injected(), fault.waitedUntil(), top, bottom);
      if (fault.tookEffect()) {
        drawBox("active", fault.activeFrom(), fault.until(), top, bottom);
      }
      html.close();
    }
  }

  /** Shades a node's band darker for the periods in which a fault affected that node. */
  void shadeAffectedNode(String node, double top, double bottom) {
    for (FaultSpan fault : faults) {
      if (fault.tookEffect() && fault.hit().contains(node)) {
        drawBox("hit", fault.activeFrom(), fault.until(), top, bottom);
      }
    }
  }

  /** Labels the faults above the chart, with only their numbers if there are many. */
  void drawFaultNames(double baseline) {
    for (FaultSpan fault : faults) {
      boolean late = x(fault.injected()) > WIDTH * 0.75;
      double at = late ? x(fault.until()) : x(fault.injected());
      boolean few = faults.size() <= NAMES_MAX;
      String name = few ? fault.label() : fault.label().substring(0, fault.label().indexOf(' '));
      html.label("text.fault" + (late ? ".end" : ""), at, baseline, name);
    }
  }

  /** Draws the time axis below the chart, with vertical grid lines. */
  void drawTimeAxis(double top, double bottom) {
    double step = STEPS[STEPS.length - 1];
    for (int i = STEPS.length - 1; i >= 0 && clock.seconds() / STEPS[i] <= TICKS_MAX; i--) {
      step = STEPS[i];
    }
    for (int i = 0; i * step <= clock.seconds(); i++) {
      html.segment("grid", x(i * step), top, x(i * step), bottom);
      html.label("text.tick.mid", x(i * step), bottom + 15, Numbers.plain(i * step) + " s");
    }
    html.segment("axis", LEFT, bottom, RIGHT, bottom);
  }

  /** Draws a labeled horizontal grid line. */
  void drawGridLine(double y, String label) {
    html.segment("grid", LEFT, y, RIGHT, y);
    html.label("text.tick.end", LEFT - 6, y + 4, label);
  }

  void drawPath(String kind, CharSequence data) {
    if (data.length() > 0) {
      html.empty("path." + kind, "d", data.toString());
    }
  }

  private void drawBox(String kind, double from, double until, double top, double bottom) {
    double width = Math.max(1, x(until) - x(from));
    html.empty(
        "rect." + kind,
        "x",
        Markup.at(x(from)),
        "y",
        Markup.at(top),
        "width",
        Markup.at(width),
        "height",
        Markup.at(bottom - top));
  }
}
