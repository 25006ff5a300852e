package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.client.shell.output.Table;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.run.ServiceStats;
import io.capstan.jepsen.checker.version.Staleness;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.run.LivenessResult;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.workload.Guarantee;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The result of a run as text for a terminal. */
public final class TextReport {
  private final RunResult result;
  private final PrintStream out;
  private final VerdictColors paint;
  private final RunClock clock;
  private final List<LaneFacts> lanes;

  private TextReport(RunResult result, PrintStream out, boolean colours) {
    this.result = result;
    this.out = out;
    this.paint = new VerdictColors(colours);
    this.clock = RunClock.of(result);
    this.lanes = LaneFacts.of(result);
  }

  /** Prints the summary, whose last line begins with the safety verdict. */
  public static void print(RunResult result, PrintStream out, boolean colours) {
    new TextReport(result, out, colours).print();
  }

  private void print() {
    out.println(HeadlineSection.subject(result.plan()));
    if (!result.injections().isEmpty()) {
      out.println();
      printFaults();
    }
    out.println();
    printCard();
    lanes.forEach(this::printReasons);
    out.println();
    printLiveness();
    Verdict verdict = result.verdict();
    out.println(paint.verdict(verdict.kind()) + "  " + Markup.visible(verdict.reason()));
  }

  private void printLiveness() {
    LivenessResult liveness = result.liveness();
    printLiveness("liveness", liveness.verdict());
    liveness
        .lanes()
        .forEach(
            (lane, found) -> printLiveness("  " + PlainText.abbreviate(lane), found.verdict()));
    liveness.exits().forEach(exit -> out.println("  " + Markup.visible(exit)));
    liveness.noise().ifPresent(this::printNoise);
    out.println();
  }

  private void printNoise(Noise noise) {
    out.println("noise: " + noise.summary());
    noise.stalls().forEach(stall -> out.println("  " + clock.describe(stall)));
  }

  private void printLiveness(String subject, Verdict verdict) {
    out.println(
        subject + ": " + paint.verdict(verdict.kind()) + ", " + Markup.visible(verdict.reason()));
  }

  private void printFaults() {
    Table table =
        new Table("FAULT", "WHAT", "INJECTED", "EFFECT AFTER", "ENDED", "HEALED AFTER", "LEADER");
    for (Injection fault : result.injections()) {
      table.row(
          PlainText.abbreviate(fault.fault()),
          Markup.visible(fault.what()),
          Numbers.seconds(clock.seconds(fault.injectedNanos())),
          FaultSection.formatInterval(
              fault.injectedNanos(), fault.bitNanos(), "no effect observed"),
          Numbers.seconds(clock.seconds(fault.endedNanos())),
          FaultSection.formatInterval(
              fault.endedNanos(), fault.healedNanos(), "recovery not observed"),
          FaultSection.describeLeaders(fault));
    }
    table.print(out);
  }

  private void printCard() {
    List<Period> periods = Period.of(lanes);
    List<String> headings = new ArrayList<>();
    headings.addAll(List.of(paint.heading("VERDICT"), "LANE", "READS", "PROMISES", "OK", "FAIL"));
    headings.add("INFO");
    periods.forEach(period -> headings.addAll(List.of(heading(period), "P50", "P99")));
    headings.addAll(List.of("FRESH", "STALE P50", "P99", "MAX"));
    Table table = new Table(headings.toArray(String[]::new));
    lanes.forEach(lane -> table.row(row(lane, periods).toArray()));
    table.print(out);
  }

  private static String heading(Period period) {
    return switch (period.key()) {
      case "healthy" -> "NO FAULT";
      case "fault" -> "FAULT";
      default -> period.key().toUpperCase(Locale.ROOT);
    };
  }

  private List<Object> row(LaneFacts lane, List<Period> periods) {
    List<Object> cells = new ArrayList<>();
    cells.add(paint.verdict(lane.result().verdict().kind()));
    cells.add(lane.name());
    cells.add(PlainText.abbreviate(lane.result().lane().reads()));
    cells.add(lane.promises());
    cells.addAll(List.of(lane.ok(), lane.fail(), lane.info()));
    for (Period period : periods) {
      cells.addAll(service(lane.result().service().get(period.key())));
    }
    cells.addAll(lane.result().judgement().staleness().map(TextReport::stale).orElse(unknown()));
    return cells;
  }

  private static List<String> service(@Nullable ServiceStats service) {
    if (service == null || service.ok() == 0) {
      String served = service == null ? Numbers.NONE : Numbers.served(service);
      return List.of(served, Numbers.NONE, Numbers.NONE);
    }
    return List.of(
        Numbers.served(service),
        Numbers.duration(service.latency(0.5)),
        Numbers.duration(service.latency(0.99)));
  }

  private static List<String> stale(Staleness staleness) {
    int fresh = FreshnessCurve.countFresh(staleness.reads());
    return List.of(
        Numbers.percent(fresh, staleness.reads().size()),
        Numbers.duration(staleness.quantile(0.5)),
        Numbers.duration(staleness.quantile(0.99)),
        Numbers.duration(staleness.quantile(1)));
  }

  private static List<String> unknown() {
    return List.of(Numbers.NONE, Numbers.NONE, Numbers.NONE, Numbers.NONE);
  }

  /** Prints a lane's failed requests and the guarantees that are not VALID, with reasons. */
  private void printReasons(LaneFacts lane) {
    List<String> lines = new ArrayList<>();
    String failures = lane.failures().toString();
    if (!failures.isEmpty()) {
      lines.add("not served: " + failures);
    }
    if (lane.retries().writes() > 0) {
      lines.add("writes retried after an unknown outcome: " + lane.retries());
    }
    if (!lane.result().sufficiency().isValid()) {
      lines.add("insufficient evidence: " + Markup.visible(lane.result().sufficiency().reason()));
    }
    new TreeMap<>(lane.result().judgement().verdicts())
        .entrySet().stream()
            .filter(entry -> !entry.getValue().isValid())
            .forEach(entry -> lines.add(reason(lane, entry.getKey(), entry.getValue())));
    if (lane.promises(Guarantee.LINEARIZABLE)) {
      lane.violatedKeys().forEach(finding -> addConflict(lines, finding));
    }
    lines.addAll(new AnomalyReport(lane.result().judgement().anomalies()).lines());
    if (!lines.isEmpty()) {
      out.println();
      out.println("lane " + lane.name());
      lines.forEach(line -> out.println("  " + line));
    }
  }

  private void addConflict(List<String> lines, KeyFinding finding) {
    lines.add("key " + PlainText.abbreviate(finding.key()) + ", conflicting operations:");
    finding.witness().stream()
        .flatMap(witness -> witness.conflict().stream())
        .forEach(one -> lines.add("  " + Marks.line(one, clock)));
  }

  private String reason(LaneFacts lane, Guarantee guarantee, Verdict verdict) {
    boolean promised = lane.promises(guarantee);
    return "%s %s%s: %s"
        .formatted(
            promised ? paint.verdict(verdict.kind()) : verdict.kind().name(),
            guarantee.label(),
            promised ? "" : " (observed, not promised)",
            Markup.visible(verdict.reason()));
  }

  /**
   * A formatter of verdicts for a terminal, with optional color. The escape codes add the same
   * number of characters to every string, so columns stay aligned.
   */
  private record VerdictColors(boolean colors) {
    private static final String PLAIN = "39";

    String heading(String text) {
      return painted(PLAIN, text);
    }

    String verdict(Verdict.Kind kind) {
      String color =
          switch (kind) {
            case VALID -> "32";
            case UNKNOWN -> "33";
            case INVALID -> "31";
          };
      return painted(color, kind.name());
    }

    private String painted(String color, String text) {
      return colors ? "\033[" + color + "m" + text + "\033[0m" : text;
    }
  }
}
