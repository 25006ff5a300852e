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
    Marks.badge(html, lane.result().verdict().kind());
    html.close().close();
    html.element("p.sub", subject(lane.result().lane()));
    String failures = lane.failures().toString();
    if (!failures.isEmpty()) {
      html.element("p.sub", "Not served: " + failures);
    }
    if (lane.retries().writes() > 0) {
      html.element("p.sub", "Writes retried after an unknown outcome: " + lane.retries());
    }
    guarantees();
    new ConflictSection(html, plot.clock(), lane).write();
    new AnomalyReport(lane.result().judgement().anomalies()).write(html);
    if (lane.result().operations().isEmpty()) {
      html.element("p.note", "No requests were made on this lane.");
    } else {
      overTime();
    }
    lane.result().judgement().staleness().ifPresent(this::fresh);
    html.close().close().line();
  }

  private static String subject(Lane lane) {
    return PlainText.brief(lane.mode())
        + ", reads "
        + PlainText.brief(lane.reads())
        + lane.stalenessMax().map(max -> ", at most " + Numbers.duration(max) + " old").orElse("");
  }

  private void guarantees() {
    var verdicts = new TreeMap<>(lane.result().judgement().verdicts());
    if (verdicts.isEmpty()) {
      html.element("p.note", "No guarantee was checked on this lane.");
      return;
    }
    List<String> headings = List.of("guarantee", "verdict", "weight", "because");
    try (HtmlTable table =
        new HtmlTable(html, "table.reasons", "Verdict and reason per guarantee", headings)) {
      verdicts.forEach(
          (guarantee, verdict) -> table.row(() -> guarantee(table, guarantee, verdict)));
    }
  }

  private void guarantee(HtmlTable table, Guarantee guarantee, Verdict verdict) {
    boolean promised = lane.promises(guarantee);
    table.head(guarantee.label());
    html.open(promised ? "td.promised" : "td.observed");
    Marks.badge(html, verdict.kind());
    html.close().element("td", promised ? "promised" : "observed, not promised");
    html.element("td.text", verdict.reason());
  }

  private void overTime() {
    legend();
    TimelineChart timeline = new TimelineChart(plot, lane, nodes);
    figure(() -> timeline.draw(slots), timelineCaption(timeline));
    figure(
        () -> new LatencyChart(plot, lane).draw(slots),
        "Latency of each operation by start time, on a log scale; for an unknown outcome, the time"
            + " until the client gave up. The line is the median of intervals with at least five"
            + " operations. Marks with the same outcome within 2 of the chart's 900 units are"
            + " merged, except for conflicting operations.");
    figure(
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

  private void legend() {
    html.open("p.legend", "aria-hidden", "true");
    sample("bar-ok", "ok (bar, dot)");
    sample("bar-fail", "fail: had no effect (cross)");
    sample("bar-info", "info: outcome unknown (diamond)");
    sample("conflict", "conflicting (framed)");
    sample("wait", "fault injected (hatched)");
    sample("active", "fault in effect (shaded)");
    html.close().line();
  }

  private void sample(String kind, String text) {
    html.open("span").open("svg", "viewBox", "0 0 16 12");
    html.empty("rect." + kind, "x", "1", "y", "1", "width", "14", "height", "10");
    html.close().text(" " + text).close();
  }

  private void figure(Runnable drawing, String caption) {
    html.open("figure").open("div.scroll", "tabindex", "0");
    drawing.run();
    html.close().element("figcaption", caption).close().line();
  }

  private void fresh(Staleness staleness) {
    FreshCurve curve = FreshCurve.of(staleness);
    if (curve.reads() > 0) {
      figure(
          () -> new FreshChart(plot, curve).draw(lane.name()),
          "P(fresh | t since ack): the fraction of reads that missed no newer write, by the time"
              + " from the last acknowledged write of their key to their start; n is the number of"
              + " reads. "
              + Numbers.count(staleness.reads().size() - curve.reads())
              + " reads of keys without an acknowledged write are excluded.");
    }
  }
}
