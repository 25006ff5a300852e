package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.workload.Guarantee;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;

/** The report as a single self-contained HTML page that is also well-formed XML. */
final class Page {
  private final Markup html;
  private final RunResult result;
  private final String replay;
  private final RunClock clock;
  private final List<LaneFacts> lanes;

  private Page(RunResult result, String replay) {
    String verdict = result.verdict().kind().name();
    this.html = new Markup(verdict + " · " + HeadlineSection.subject(result.plan()), css());
    this.result = result;
    this.replay = replay;
    this.clock = RunClock.of(result);
    this.lanes = LaneFacts.of(result);
  }

  /** Renders a result. {@code replay} is the command line that replays the run. */
  static String of(RunResult result, String replay) {
    Page page = new Page(result, replay);
    page.write();
    return page.html.finish();
  }

  private void write() {
    writePatterns();
    new HeadlineSection(html, result, lanes).write();
    html.open("main");
    new LivenessSection(html, result.liveness(), clock).write();
    new CardSection(html, lanes).write();
    new FaultSection(html, result, clock).write();
    List<FaultSpan> faults = FaultSpan.of(result, clock);
    for (LaneFacts lane : lanes) {
      new LaneSection(new Plot(html, clock, faults), lane, result.nodes()).write();
    }
    new PlanSection(html, result, replay).write();
    writeGlossary();
    html.close();
  }

  /** Defines fill patterns, so that areas can be distinguished without color. */
  private void writePatterns() {
    html.open("svg.patterns", "width", "0", "height", "0", "aria-hidden", "true").open("defs");
    writePattern("hatched", "M-1 1l2-2M0 6l6-6M5 7l2-2");
    writePattern("crossed", "M0 0l6 6M0 6l6-6");
    writePattern("dotted", "M3 3h.1");
    html.close().close().line();
  }

  private void writePattern(String id, String data) {
    html.open("pattern", "id", id, "width", "6", "height", "6", "patternUnits", "userSpaceOnUse");
    html.empty("rect", "width", "6", "height", "6").empty("path", "d", data).close();
  }

  private void writeGlossary() {
    html.open("section", "id", "glossary").element("h2", "Glossary").open("dl.glossary");
    for (Guarantee guarantee : Guarantee.values()) {
      writeEntry(guarantee.label(), Glossary.meaning(guarantee));
    }
    writeEntry(
        "ok, fail, info",
        "The operation took effect; it definitely did not; its outcome is unknown.");
    writeEntry(
        "VALID, INVALID, UNKNOWN",
        "The guarantee held in this run; it was violated; the run is inconclusive.");
    writeEntry(
        "took effect, healed",
        "When canaries on a link stopped arriving normally, and when they resumed.");
    writeEntry(
        "majority, minority",
        "The side of a partition with more than half of the nodes; any other side.");
    html.close().close().line();
  }

  private void writeEntry(String word, String meaning) {
    html.open("div").element("dt", word).element("dd", meaning).close();
  }

  static String css() {
    try (InputStream in = Page.class.getResourceAsStream("report.css")) {
      return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
