package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.run.ServiceStats;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** A log-scale chart of the latency of each operation of a lane, marked by outcome. */
final class LatencyChart {
  private static final int TOP = 8;
  private static final int BOTTOM = 188;

  /** The minimum number of samples for a meaningful median. */
  private static final int MEDIAN_MIN = 5;

  private static final Duration LATENCY_MIN = Duration.ofNanos(10_000);

  private final Plot plot;
  private final LaneFacts lane;
  private final int lowest;
  private final int highest;

  LatencyChart(Plot plot, LaneFacts lane) {
    this.plot = plot;
    this.lane = lane;
    double[] powers =
        lane.result().operations().stream()
            .mapToDouble(one -> log10Millis(one.latency()))
            .sorted()
            .toArray();
    this.lowest = powers.length == 0 ? -1 : (int) Math.floor(powers[0]);
    int top = powers.length == 0 ? 3 : (int) Math.ceil(powers[powers.length - 1]);
    this.highest = Math.max(lowest + 1, top);
  }

  void draw(Slots slots) {
    plot.html().svg(Plot.WIDTH, BOTTOM + 22, "Latency over time of lane " + lane.name());
    plot.shadeFaults(TOP, BOTTOM);
    plot.drawTimeAxis(TOP, BOTTOM);
    for (int power = lowest; power <= highest; power++) {
      plot.drawGridLine(
          y(power), Numbers.duration(Duration.ofNanos(Math.round(1e6 * Math.pow(10, power)))));
    }
    List<Operation> all = lane.result().operations();
    plot.drawPath("ok-dot", marks(all, ofType(Event.Type.OK), 1.5, "h0"));
    plot.drawPath("info-end", marks(all, ofType(Event.Type.INFO), 2, "m0-3l3 3-3 3-3-3z"));
    plot.drawPath("fail", marks(all, ofType(Event.Type.FAIL), 2, "m-2.5-2.5l5 5m0-5l-5 5"));
    String square = "m-4-4h8v8h-8z";
    plot.drawPath("conflict-mark", marks(all, lane::inConflict, 0, square));
    plot.drawPath("median", median(slots));
    plot.html().close();
  }

  private static Predicate<Operation> ofType(Event.Type type) {
    return operation -> operation.end().type() == type;
  }

  /** Returns the base-10 logarithm of a latency in milliseconds. */
  private static double log10Millis(Duration latency) {
    Duration drawn = latency.compareTo(LATENCY_MIN) < 0 ? LATENCY_MIN : latency;
    return Math.log10(Numbers.millis(drawn));
  }

  private double y(double power) {
    return BOTTOM - (power - lowest) / (highest - lowest) * (BOTTOM - TOP);
  }

  /**
   * Returns SVG path data with a mark at the start time and latency of each selected operation.
   *
   * @param cell the side of the grid squares within which marks are merged; 0 disables merging
   */
  private CharSequence marks(
      List<Operation> operations, Predicate<Operation> drawn, double cell, String shape) {
    StringBuilder data = new StringBuilder();
    Set<Long> taken = new HashSet<>();
    for (Operation operation : operations) {
      if (drawn.test(operation)) {
        double x = plot.x(operation.invoke().nanos());
        double y = y(log10Millis(operation.latency()));
        if (cell == 0 || taken.add(Math.round(x / cell) * 10_000 + Math.round(y / cell))) {
          data.append('M').append(Markup.at(x)).append(' ').append(Markup.at(y)).append(shape);
        }
      }
    }
    return data;
  }

  private CharSequence median(Slots slots) {
    StringBuilder data = new StringBuilder();
    boolean drawing = false;
    for (int i = 0; i < slots.slots().size(); i++) {
      ServiceStats slot = slots.slots().get(i);
      boolean enough = slot.ok() >= MEDIAN_MIN;
      if (enough) {
        data.append(drawing ? 'L' : 'M');
        data.append(Markup.at(plot.x((i + 0.5) * slots.seconds()))).append(' ');
        data.append(Markup.at(y(log10Millis(slot.latency(0.5)))));
      }
      drawing = enough;
    }
    return data;
  }
}
