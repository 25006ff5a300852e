package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.Nemesis.LinkTimes;
import io.capstan.jepsen.run.RunResult;
import java.util.List;
import java.util.OptionalLong;

/** The section that lists the faults and when each link was observed to fail and recover. */
final class FaultSection {
  private final Markup html;
  private final RunResult result;
  private final RunClock clock;

  FaultSection(Markup html, RunResult result, RunClock clock) {
    this.html = html;
    this.result = result;
    this.clock = clock;
  }

  void write() {
    if (result.injections().isEmpty()) {
      return;
    }
    html.open("section", "id", "faults").element("h2", "Faults");
    writeFaults();
    if (!result.links().isEmpty()) {
      writeLinks();
    }
    html.close().line();
  }

  private void writeFaults() {
    List<String> headings =
        List.of(
            "fault",
            "details",
            "injected",
            "took effect after",
            "ended",
            "healed after",
            "leader",
            "evidence");
    try (HtmlTable table =
        new HtmlTable(
            html, "table.faults", "Injected faults and their observed effects", headings)) {
      for (int i = 0; i < result.injections().size(); i++) {
        writeFault(table, i + 1, result.injections().get(i));
      }
    }
  }

  private void writeFault(HtmlTable table, int number, Injection fault) {
    table.row(
        number + " " + PlainText.abbreviate(fault.fault()),
        fault.what(),
        Numbers.seconds(clock.seconds(fault.injectedNanos())),
        formatInterval(fault.injectedNanos(), fault.bitNanos(), "no effect observed"),
        Numbers.seconds(clock.seconds(fault.endedNanos())),
        formatInterval(fault.endedNanos(), fault.healedNanos(), "recovery not observed"),
        describeLeaders(fault),
        fault.evidence());
  }

  /** Formats the possibly negative time between two instants, or returns {@code fallback}. */
  static String formatInterval(long from, OptionalLong until, String fallback) {
    if (until.isEmpty()) {
      return fallback;
    }
    long nanos = until.getAsLong() - from;
    return nanos < 0 ? Numbers.nanos(-nanos) + " before" : Numbers.nanos(nanos);
  }

  /** Describes the leader before and after a fault. */
  static String describeLeaders(Injection fault) {
    String before = fault.leaderBefore().orElse("?");
    String after = fault.leaderAfter().orElse("?");
    if (fault.leaderBefore().isEmpty() && fault.leaderAfter().isEmpty()) {
      return Numbers.NONE;
    }
    return PlainText.abbreviate(
        before.equals(after) ? before + " (unchanged)" : before + " → " + after);
  }

  private void writeLinks() {
    boolean many = result.links().size() > 24;
    html.open("details", many ? new String[0] : new String[] {"open", "open"});
    html.element("summary", "Links: " + Numbers.count(result.links().size()) + " affected");
    List<String> headings =
        List.of("link", "fault", "took effect", "took effect after", "healed", "healed after");
    String caption =
        "Measured by canaries on each directed link; delays are relative to the start and end of"
            + " the fault";
    try (HtmlTable table = new HtmlTable(html, "table.links", caption, headings)) {
      result.links().forEach(link -> writeLink(table, link));
    }
    html.close();
  }

  private void writeLink(HtmlTable table, LinkTimes link) {
    boolean hasFault = link.injection() >= 0 && link.injection() < result.injections().size();
    Injection fault = hasFault ? result.injections().get(link.injection()) : null;
    table.row(
        PlainText.abbreviate(link.link().from() + " → " + link.link().to()),
        (link.injection() + 1) + (fault == null ? "" : " " + PlainText.abbreviate(fault.fault())),
        formatTime(link.bitNanos(), "no effect observed"),
        fault == null
            ? Numbers.NONE
            : formatInterval(fault.injectedNanos(), link.bitNanos(), Numbers.NONE),
        formatTime(link.healedNanos(), "recovery not observed"),
        fault == null
            ? Numbers.NONE
            : formatInterval(fault.endedNanos(), link.healedNanos(), Numbers.NONE));
  }

  private String formatTime(OptionalLong nanos, String fallback) {
    return nanos.isPresent() ? Numbers.seconds(clock.seconds(nanos.getAsLong())) : fallback;
  }
}
