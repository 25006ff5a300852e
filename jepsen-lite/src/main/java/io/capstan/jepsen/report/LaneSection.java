package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.version.Staleness;
import io.capstan.jepsen.workload.Guarantee;
import io.capstan.jepsen.workload.Lane;
import java.util.List;
import java.util.TreeMap;

/** The section for one lane: verdicts with reasons, conflicts, and charts over time. */
final class LaneSection {
  private final Markup html;
  private final Plot plot;
  private final LaneFacts lane;
  private final List<String> nodes;
  private final Slots slots;

  LaneSection(Plot plot, LaneFacts lane, List<String> nodes) {
    this.html = plot.html();
    this.plot = plot;
    this.lane = lane;
    this.nodes = nodes;
    this.slots = Slots.of(lane.result().operations(), plot.clock());
  }

  void write() {
    html.open("section.lane", "id", lane.anchor()).open("details", "open", "open");
    html.open("summary").open("h2").text("Lane " + lane.name() + " ");
    Marks.writeBadge(html, lane.result().verdict().kind());
    html.close().close();
    html.element("p.sub", subject(lane.result().lane()));
    String failures = lane.failures().toString();
    if (!failures.isEmpty()) {
      html.element("p.sub", "Not served: " + failures);
    }
    if (lane.retries().writes() > 0) {
      html.element("p.sub", "Writes retried after an unknown outcome: " + lane.retries());
    }
    writeGuarantees();
    new ConflictSection(html, plot.clock(), lane).write();
    new AnomalyReport(lane.result().judgement().anomalies()).write(html);
    if (lane.result().operations().isEmpty()) {
      html.element("p.note", "No requests were made on this lane.");
    } else {
      writeTimeCharts();
    }
    lane.result().judgement().staleness().ifPresent(this::writeFreshness);
    html.close().close().line();
  }

  private static String subject(Lane lane) {
    return PlainText.abbreviate(lane.mode())
        + ", reads "
        + PlainText.abbreviate(lane.reads())
        + lane.stalenessMax().map(max -> ", at most " + Numbers.duration(max) + " old").orElse("");
  }

  private void writeGuarantees() {
    var verdicts = new TreeMap<>(lane.result().judgement().verdicts());
    if (verdicts.isEmpty()) {
      html.element("p.note", "No guarantee was checked on this lane.");
      return;
    }
    List<String> headings = List.of("guarantee", "verdict", "weight", "because");
    try (HtmlTable table =
        new HtmlTable(html, "table.reasons", "Verdict and reason per guarantee", headings)) {
      verdicts.forEach(
          (guarantee, verdict) -> table.row(() -> writeGuarantee(table, guarantee, verdict)));
    }
  }

  private void writeGuarantee(HtmlTable table, Guarantee guarantee, Verdict verdict) {
    boolean promised = lane.promises(guarantee);
    table.head(guarantee.label());
    html.open(promised ? "td.promised" : "td.observed");
    Marks.writeBadge(html, verdict.kind());
    html.close().element("td", promised ? "promised" : "observed, not promised");
    html.element("td.text", verdict.reason());
  }

  private void writeTimeCharts() {
    writeLegend();
    TimelineChart timeline = new TimelineChart(plot, lane, nodes);
    writeFigure(() -> timeline.draw(slots), timelineCaption(timeline));
    writeFigure(
        () -> new LatencyChart(plot, lane).draw(slots),
        "Latency of each operation by start time, on a log scale; for an unknown outcome, the time"
            + " until the client gave up. The line is the median of intervals with at least five"
            + " operations. Marks with the same outcome within 2 of the chart's 900 units are"
            + " merged, except for conflicting operations.");
    writeFigure(
        () -> new RateChart(plot, lane, slots).draw(),
        "Operations completed per second, in intervals of "
            + Numbers.plain(slots.seconds())
            + " s.");
  }

  private String timelineCaption(TimelineChart timeline) {
    return "Operations grouped by their client's node, with one row per concurrent operation (at"
        + " most ten). Nodes on the minority side or targeted by a fault are shaded darker."
        + " Operations with the same outcome closer than "
        + Numbers.nanos(timeline.markNanos())
        + " share a mark; each of the "
        + Numbers.count(lane.conflicting().size())
        + " conflicting operations has its own.";
  }

  private void writeLegend() {
    html.open("p.legend", "aria-hidden", "true");
    writeLegendEntry("bar-ok", "ok (bar, dot)");
    writeLegendEntry("bar-fail", "fail: had no effect (cross)");
    writeLegendEntry("bar-info", "info: outcome unknown (diamond)");
    writeLegendEntry("conflict", "conflicting (framed)");
    writeLegendEntry("wait", "fault injected (hatched)");
    writeLegendEntry("active", "fault in effect (shaded)");
    html.close().line();
  }

  private void writeLegendEntry(String kind, String text) {
    html.open("span").open("svg", "viewBox", "0 0 16 12");
    html.empty("rect." + kind, "x", "1", "y", "1", "width", "14", "height", "10");
    html.close().text(" " + text).close();
  }

  private void writeFigure(Runnable drawing, String caption) {
    html.open("figure").open("div.scroll", "tabindex", "0");
    drawing.run();
    html.close().element("figcaption", caption).close().line();
  }

  private void writeFreshness(Staleness staleness) {
    FreshnessCurve curve = FreshnessCurve.of(staleness);
    if (curve.reads() > 0) {
      writeFigure(
          () -> new FreshnessChart(plot, curve).draw(lane.name()),
          "P(fresh | t since ack): the fraction of reads that missed no newer write, by the time"
              + " from the last acknowledged write of their key to their start; n is the number of"
              + " reads. "
              + Numbers.count(staleness.reads().size() - curve.reads())
              + " reads of keys without an acknowledged write are excluded.");
    }
  }
}
