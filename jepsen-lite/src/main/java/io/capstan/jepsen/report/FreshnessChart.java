package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import java.time.Duration;

/** A chart of the fraction of fresh reads by time since their key's last acknowledged write. */
final class FreshnessChart {
  private static final int TOP = 14;
  private static final int BOTTOM = 160;

  private final Markup html;
  private final Plot plot;
  private final FreshnessCurve curve;

  FreshnessChart(Plot plot, FreshnessCurve curve) {
    this.html = plot.html();
    this.plot = plot;
    this.curve = curve;
  }

  void draw(String lane) {
    html.svg(
        Plot.WIDTH, BOTTOM + 46, "Fraction of fresh reads by time since acknowledgment, " + lane);
    for (int percent = 0; percent <= 100; percent += 25) {
      plot.drawGridLine(y(percent, 100), percent + " %");
    }
    plot.html().segment("axis", Plot.LEFT, BOTTOM, Plot.RIGHT, BOTTOM);
    StringBuilder data = new StringBuilder();
    for (int i = 0; i < curve.steps().size(); i++) {
      FreshnessCurve.Step step = curve.steps().get(i);
      if (step.reads() > 0) {
        data.append(data.isEmpty() ? 'M' : 'L').append(Markup.at(x(i))).append(' ');
        data.append(Markup.at(y(step.fresh(), step.reads())));
      }
      double edge = x(i - 0.5);
      plot.html().segment("axis", edge, BOTTOM, edge, BOTTOM + 4);
      plot.html().label("text.tick.mid", edge, BOTTOM + 18, unit(step.from()));
      plot.html()
          .label("text.tick.mid.faint", x(i), BOTTOM + 34, "n=" + Numbers.count(step.reads()));
    }
    plot.drawPath("median", data);
    for (int i = 0; i < curve.steps().size(); i++) {
      drawDot(i);
    }
    html.close();
  }

  private void drawDot(int at) {
    FreshnessCurve.Step step = curve.steps().get(at);
    if (step.reads() > 0) {
      double y = y(step.fresh(), step.reads());
      html.open("circle.dot", "cx", Markup.at(x(at)), "cy", Markup.at(y), "r", "4");
      html.element("title", title(step)).close();
    }
  }

  static String title(FreshnessCurve.Step step) {
    String counts = step.fresh() + " of " + step.reads() + " reads fresh (";
    String part = Numbers.percent(step.fresh(), step.reads());
    return label(step) + " since the acknowledgement: " + counts + part + ")";
  }

  /** Returns the label of a bucket's time range. */
  static String label(FreshnessCurve.Step step) {
    if (step.last()) {
      return "≥ " + unit(step.from());
    }
    boolean oneUnit = step.until().toMillis() < 1000;
    String from = oneUnit ? String.valueOf(step.from().toMillis()) : unit(step.from());
    return from + "–" + unit(step.until());
  }

  private static String unit(Duration time) {
    return time.toMillis() < 1000 ? time.toMillis() + " ms" : time.toSeconds() + " s";
  }

  private double x(double at) {
    return Plot.LEFT + (at + 0.5) * (Plot.RIGHT - Plot.LEFT) / curve.steps().size();
  }

  private static double y(int part, int all) {
    return BOTTOM - (double) part / all * (BOTTOM - TOP);
  }
}
