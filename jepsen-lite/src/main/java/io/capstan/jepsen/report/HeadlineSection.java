package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.workload.Guarantee;
import java.util.List;

/** The section with the overall verdict, its supporting counts, and the verdict of each lane. */
final class HeadlineSection {
  private final Markup html;
  private final RunResult result;
  private final List<LaneFacts> lanes;

  HeadlineSection(Markup html, RunResult result, List<LaneFacts> lanes) {
    this.html = html;
    this.result = result;
    this.lanes = lanes;
  }

  /** Returns a short description of the run: target, workload and seed. */
  static String subject(Plan plan) {
    return PlainText.abbreviate(plan.target() + " · " + plan.workload() + " · seed " + plan.seed());
  }

  void write() {
    Verdict verdict = result.verdict();
    html.open("header." + Marks.word(verdict.kind()));
    html.element("p.eyebrow", "jepsen-lite · " + subject(result.plan()));
    html.open("h1").element("span.shape", Marks.symbol(verdict.kind()), "aria-hidden", "true");
    html.text(" " + verdict.kind().name()).close();
    html.element("p.lead", summarySentence(verdict.kind()));
    html.element("p.reason", verdict.reason());
    writeReasons(verdict.kind());
    writeLiveness(result.liveness().verdict());
    html.close().line();
    html.open("section", "aria-label", "Basis of the verdict").open("ul.tiles");
    writeTiles();
    html.close();
    if (result.injections().isEmpty()) {
      html.element(
          "p.note", "No faults were injected, so this run says nothing about fault tolerance.");
    }
    html.close().line();
    writeVerdicts();
  }

  private void writeLiveness(Verdict verdict) {
    html.open("p.reason").text("Liveness: ");
    Marks.writeBadge(html, verdict.kind());
    html.text(" " + verdict.reason()).close();
  }

  private static String summarySentence(Verdict.Kind kind) {
    return switch (kind) {
      case VALID -> "Every promised guarantee that could be checked held.";
      case INVALID -> "A promised guarantee was violated.";
      case UNKNOWN -> "This run is inconclusive.";
    };
  }

  /** Lists for each lane why the verdict is not VALID. */
  private void writeReasons(Verdict.Kind kind) {
    if (kind == Verdict.Kind.VALID) {
      return;
    }
    html.open("ul.reason");
    for (LaneFacts lane : lanes) {
      Verdict sufficiency = lane.result().sufficiency();
      if (sufficiency.kind() == kind) {
        writeReasons(lane, "insufficient evidence: " + sufficiency.reason());
      }
      for (Guarantee guarantee : Guarantee.values()) {
        Verdict verdict = lane.result().judgement().verdicts().get(guarantee);
        if (verdict != null && verdict.kind() == kind && lane.promises(guarantee)) {
          writeReasons(lane, guarantee.label() + ": " + verdict.reason());
        }
      }
    }
    html.close();
  }

  private void writeReasons(LaneFacts lane, String why) {
    html.open("li").text("lane ").element("a", lane.name(), "href", "#" + lane.anchor());
    html.text(", " + why).close();
  }

  private void writeTiles() {
    int ok = lanes.stream().mapToInt(LaneFacts::ok).sum();
    int fail = lanes.stream().mapToInt(LaneFacts::fail).sum();
    int info = lanes.stream().mapToInt(LaneFacts::info).sum();
    writeTile(Numbers.count(ok + fail + info), "operations");
    writeTile(Numbers.count(ok), "acknowledged");
    writeTile(Numbers.count(fail), "failed");
    writeTile(Numbers.count(info), "unknown");
    List<Injection> faults = result.injections();
    long effective = faults.stream().filter(one -> one.bitNanos().isPresent()).count();
    writeTile(effective + " of " + faults.size(), "faults took effect");
    writeTile(Numbers.count(leaderChanges(faults)), "leader changes under faults");
  }

  static long leaderChanges(List<Injection> faults) {
    return faults.stream()
        .filter(one -> one.leaderBefore().isPresent() && one.leaderAfter().isPresent())
        .filter(one -> !one.leaderBefore().equals(one.leaderAfter()))
        .count();
  }

  private void writeTile(String number, String what) {
    html.open("li").element("b", number).text(" ").element("span", what).close();
  }

  private void writeVerdicts() {
    html.open("section", "id", "verdicts").element("h2", "Verdicts");
    List<String> headings =
        List.of("lane", "verdict", "promises", "because", "enough happened?", "ok", "fail", "info");
    try (HtmlTable table = new HtmlTable(html, "table.verdicts", "Verdict per lane", headings)) {
      lanes.forEach(lane -> table.row(() -> writeVerdict(lane)));
    }
    html.close().line();
  }

  private void writeVerdict(LaneFacts lane) {
    html.open("th", "scope", "row").element("a", lane.name(), "href", "#" + lane.anchor()).close();
    html.open("td");
    Marks.writeBadge(html, lane.result().verdict().kind());
    html.close().element("td", lane.promises());
    html.element("td.text", lane.result().verdict().reason());
    Verdict sufficiency = lane.result().sufficiency();
    html.element("td.text", (sufficiency.isValid() ? "yes: " : "no: ") + sufficiency.reason());
    html.element("td.number", Numbers.count(lane.ok()));
    html.element("td.number", Numbers.count(lane.fail()));
    html.element("td.number", Numbers.count(lane.info()));
  }
}
