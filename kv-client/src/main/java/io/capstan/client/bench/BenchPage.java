package io.capstan.client.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.html.Markup;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.function.Function;

/** Renders a measurement as a self-contained HTML page. */
public final class BenchPage {
  private static final List<String> PERCENTILES =
      List.of("10", "50", "75", "90", "95", "99", "99.9", "99.99", "100");

  private static final String CSS =
      """
      body { font: 15px/1.5 system-ui, sans-serif; max-width: 54em; margin: 2em auto; padding: 0 1em }
      h2 { font-size: 1.1em; margin: 1.5em 0 0 }
      pre { font-size: 13px; overflow-x: auto }
      text { font-size: 12px; fill: currentColor }
      polyline { fill: none; stroke-width: 2 }
      .grid { stroke: #8884 }
      .mid { text-anchor: middle }
      .end { text-anchor: end }
      """;

  private BenchPage() {}

  /** Returns the page's HTML, with each plain-text note as a paragraph above the results. */
  public static String of(List<String> notes, Measurement run) {
    Markup html = new Markup("kv bench", CSS).element("h1", "kv bench").line();
    notes.forEach(note -> html.element("p", note).line());
    var summary = new ByteArrayOutputStream();
    run.result().print(new PrintStream(summary, true, UTF_8));
    html.open("pre");
    summary.toString(UTF_8).lines().forEach(line -> html.text(line).line());
    html.close().line();
    charts(run).forEach(chart -> chart.write(html));
    return html.finish();
  }

  private static List<Chart> charts(Measurement run) {
    List<Double> byPercentile =
        PERCENTILES.stream()
            .map(percent -> run.latencies().percentileNanos(Double.parseDouble(percent)) / 1e6)
            .toList();
    return List.of(
        new Chart(
            "Operations per second",
            BenchPage::second,
            List.of(
                line("answered", run, Interval::operationsPerSecond),
                line("failed", run, each -> each.failures() / each.seconds()))),
        new Chart(
            "Latency over time, in ms",
            BenchPage::second,
            List.of(
                line("median", run, Interval::p50Millis),
                line("p99", run, Interval::p99Millis),
                line("max", run, Interval::maxMillis))),
        new Chart(
            "Latency by percentile, in ms",
            point -> PERCENTILES.get(point) + " %",
            List.of(new Chart.Line("answered operations", byPercentile))));
  }

  private static Chart.Line line(String name, Measurement run, Function<Interval, Double> value) {
    return new Chart.Line(name, run.timeline().stream().map(value).toList());
  }

  private static String second(int point) {
    return (point + 1) + " s";
  }
}
