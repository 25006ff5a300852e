package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.run.LivenessResult;
import java.util.List;

/** The section with the liveness verdict of each lane, the nodes that exited, and the stalls. */
record LivenessSection(Markup html, LivenessResult liveness, RunClock clock) {
  void write() {
    html.open("section", "id", "liveness").element("h2", "Liveness");
    html.element(
        "p",
        "While a healthy majority is reachable, requests must succeed within %s s. No node may exit unless it is killed."
            .formatted(Liveness.BOUND.toSeconds()));
    List<String> headings = List.of("lane", "verdict", "because");
    try (HtmlTable table = new HtmlTable(html, "table.verdicts", "Liveness per lane", headings)) {
      liveness
          .lanes()
          .forEach((lane, result) -> table.row(() -> writeCells(lane, result.verdict())));
    }
    liveness.exits().forEach(exit -> html.element("p.note", exit));
    liveness.noise().ifPresent(this::writeNoise);
    html.close().line();
  }

  private void writeNoise(Noise noise) {
    html.element("p", "Noise: " + noise.summary() + ".");
    noise.stalls().forEach(stall -> html.element("p.note", clock.describe(stall)));
  }

  private void writeCells(String lane, Verdict verdict) {
    html.element("th", PlainText.abbreviate(lane), "scope", "row").open("td");
    Marks.writeBadge(html, verdict.kind());
    html.close().element("td.text", verdict.reason());
  }
}
