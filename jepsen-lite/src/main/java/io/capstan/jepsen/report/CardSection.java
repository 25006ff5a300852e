package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.ServiceStats;
import io.capstan.jepsen.checker.version.Staleness;
import io.capstan.jepsen.workload.Guarantee;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The CAP report card section, which shows the consistency and availability of each lane. */
final class CardSection {
  private final Markup html;
  private final List<LaneFacts> lanes;

  CardSection(Markup html, List<LaneFacts> lanes) {
    this.html = html;
    this.lanes = lanes;
  }

  void write() {
    html.open("section", "id", "card").element("h2", "CAP report card");
    writeConsistency();
    writeAvailability();
    html.close().line();
  }

  private void writeConsistency() {
    Set<Guarantee> shown = EnumSet.noneOf(Guarantee.class);
    for (LaneFacts lane : lanes) {
      shown.addAll(lane.result().judgement().verdicts().keySet());
    }
    List<String> headings = new ArrayList<>(List.of("lane"));
    shown.forEach(guarantee -> headings.add(guarantee.label()));
    String caption = "Consistency: the client history checked against each guarantee";
    try (HtmlTable table = new HtmlTable(html, "table.card", caption, headings)) {
      lanes.forEach(lane -> table.row(() -> writeGuarantees(lane, shown)));
    }
    html.element(
        "p.note",
        "“Promised” guarantees determine the verdict. “Observed” guarantees were checked but are"
            + " not promised: INVALID is not a failure, and VALID is not a promise."
            + absent(shown));
  }

  private String absent(Set<Guarantee> shown) {
    Set<Guarantee> promised = EnumSet.noneOf(Guarantee.class);
    lanes.forEach(lane -> promised.addAll(lane.result().lane().promised()));
    promised.removeAll(shown);
    Set<Guarantee> neither = EnumSet.allOf(Guarantee.class);
    neither.removeAll(shown);
    neither.removeAll(promised);
    return labels(" Promised on some lane, but not checked in this run: ", promised)
        + labels(" Neither promised nor checked: ", neither);
  }

  private static String labels(String what, Set<Guarantee> guarantees) {
    return guarantees.isEmpty()
        ? ""
        : guarantees.stream().map(Guarantee::label).collect(Collectors.joining(", ", what, "."));
  }

  private void writeGuarantees(LaneFacts lane, Set<Guarantee> shown) {
    writeLane(lane);
    for (Guarantee guarantee : shown) {
      Verdict verdict = lane.result().judgement().verdicts().get(guarantee);
      String weight = lane.promises(guarantee) ? "promised" : "observed";
      if (verdict == null) {
        html.open("td.none").element("span.badge", "not checked");
        html.element("small", lane.promises(guarantee) ? "promised" : "not promised").close();
      } else {
        html.open("td." + weight, "title", verdict.reason());
        Marks.writeBadge(html, verdict.kind());
        html.element("small", weight).close();
      }
    }
  }

  private void writeLane(LaneFacts lane) {
    html.open("th", "scope", "row").element("a", lane.name(), "href", "#" + lane.anchor());
    html.element("small", PlainText.abbreviate(lane.result().lane().mode()));
    html.element("small", "reads " + PlainText.abbreviate(lane.result().lane().reads())).close();
  }

  private void writeAvailability() {
    List<Period> periods = Period.of(lanes);
    boolean stale =
        lanes.stream().anyMatch(lane -> lane.result().judgement().staleness().isPresent());
    List<String> headings = new ArrayList<>(List.of("lane"));
    for (Period period : periods) {
      headings.addAll(List.of(period.label() + ": served", "p50", "p99"));
    }
    if (stale) {
      headings.addAll(List.of("reads", "fresh", "stale p50", "stale p99", "stale max", "versions"));
    }
    String caption = "Availability, latency and staleness";
    try (HtmlTable table = new HtmlTable(html, "table.numbers", caption, headings)) {
      lanes.forEach(lane -> table.row(() -> writeNumbers(lane, periods, stale)));
    }
    html.element(
        "p.note",
        "Served: the percentage of requests that were acknowledged, with the counts below. p50 and"
            + " p99 are the latencies of those requests."
            + (stale
                ? " Stale: a lower bound on how out of date a read was. Versions: every read"
                    + " returned one of this many latest versions."
                : ""));
  }

  private void writeNumbers(LaneFacts lane, List<Period> periods, boolean stale) {
    writeLane(lane);
    for (Period period : periods) {
      ServiceStats service = lane.result().service().get(period.key());
      if (service == null) {
        writeNone(3);
      } else {
        writeService(service);
      }
    }
    if (stale) {
      lane.result()
          .judgement()
          .staleness()
          .ifPresentOrElse(this::writeStaleness, () -> writeNone(6));
    }
  }

  private void writeService(ServiceStats service) {
    int all = service.ok() + service.fail() + service.info();
    html.open("td.number.first").element("b", Numbers.served(service));
    html.element("small", Numbers.count(service.ok()) + " of " + Numbers.count(all)).close();
    boolean any = service.ok() > 0;
    html.element("td.number", any ? Numbers.duration(service.latency(0.5)) : Numbers.NONE);
    html.element("td.number", any ? Numbers.duration(service.latency(0.99)) : Numbers.NONE);
  }

  private void writeStaleness(Staleness staleness) {
    int fresh = FreshnessCurve.countFresh(staleness.reads());
    html.element("td.number.first", Numbers.count(staleness.reads().size()));
    html.element("td.number", Numbers.percent(fresh, staleness.reads().size()));
    for (double part : new double[] {0.5, 0.99, 1}) {
      html.element("td.number", Numbers.duration(staleness.quantile(part)));
    }
    html.element("td.number", Numbers.count(staleness.kAtomicity()));
  }

  private void writeNone(int cells) {
    for (int i = 0; i < cells; i++) {
      html.element("td.number" + (i == 0 ? ".first" : ""), Numbers.NONE);
    }
  }
}
