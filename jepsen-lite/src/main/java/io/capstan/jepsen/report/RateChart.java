package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.run.ServiceStats;

/** A chart of a lane's completed operations per second, stacked by outcome. */
final class RateChart {
  private static final int TOP = 8;
  private static final int BOTTOM = 138;

  private final Plot plot;
  private final LaneFacts lane;
  private final Slots slots;
  private final double rateMax;

  RateChart(Plot plot, LaneFacts lane, Slots slots) {
    this.plot = plot;
    this.lane = lane;
    this.slots = slots;
    int all = slots.slots().stream().mapToInt(ServiceStats::requests).max().orElse(0);
    this.rateMax = roundUp(Math.max(1, all) / slots.seconds());
  }

  /** Returns the tooltip text with the outcome counts of a slot. */
  static String title(Slots slots, int at) {
    ServiceStats slot = slots.slots().get(at);
    String from = Numbers.plain(at * slots.seconds());
    String until = Numbers.plain((at + 1) * slots.seconds());
    return from
        + " to "
        + until
        + " s: "
        + slot.ok()
        + " ok, "
        + slot.fail()
        + " fail, "
        + slot.info()
        + " info";
  }

  void draw() {
    plot.html().svg(Plot.WIDTH, BOTTOM + 22, "Rate over time of lane " + lane.name());
    plot.shadeFaults(TOP, BOTTOM);
    plot.drawTimeAxis(TOP, BOTTOM);
    for (int i = 0; i <= 2; i++) {
      plot.drawGridLine(y(rateMax * i / 2), Numbers.plain(rateMax * i / 2) + "/s");
    }
    for (int i = 0; i < slots.slots().size(); i++) {
      if (slots.slots().get(i).requests() > 0) {
        drawBars(i);
      }
    }
    plot.html().close();
  }

  private void drawBars(int at) {
    ServiceStats slot = slots.slots().get(at);
    plot.html().open("g").element("title", title(slots, at));
    drawBar("bar-ok", at, 0, slot.ok());
    drawBar("bar-fail", at, slot.ok(), slot.fail());
    drawBar("bar-info", at, slot.ok() + slot.fail(), slot.info());
    plot.html().close();
  }

  private void drawBar(String kind, int at, int below, int count) {
    if (count > 0) {
      double from = plot.x(at * slots.seconds());
      double width = plot.x((at + 1) * slots.seconds()) - from;
      double top = y((below + count) / slots.seconds());
      plot.html()
          .empty(
              "rect." + kind,
              "x",
              Markup.at(from + Math.min(1, width / 8)),
              "y",
              Markup.at(top),
              "width",
              Markup.at(Math.max(0.6, width - Math.min(2, width / 4))),
              "height",
              Markup.at(y(below / slots.seconds()) - top));
    }
  }

  private double y(double rate) {
    return BOTTOM - rate / rateMax * (BOTTOM - TOP);
  }

  /** Rounds up to 1, 2 or 5 times a power of ten. */
  private static double roundUp(double rate) {
    double power = Math.pow(10, Math.floor(Math.log10(rate)));
    for (double step : new double[] {1, 2, 5}) {
      if (rate <= step * power * 1.000001) {
        return step * power;
      }
    }
    return 10 * power;
  }
}
