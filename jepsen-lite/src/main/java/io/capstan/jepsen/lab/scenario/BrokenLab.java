package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.ResultLine;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.run.RunResult.LaneResult;
import io.capstan.jepsen.workload.Guarantee;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A lab that verifies that the harness detects deliberately injected server bugs. Each bug must be
 * detected within a minute by nine out of ten seeds. Seeds cycle through the bugs. A seed is
 * already short, so brief mode changes nothing.
 */
public final class BrokenLab implements Lab {
  /**
   * An injected bug and the test configuration that exposes it.
   *
   * @param name the name of the server fault
   * @param processes the number of clients; high if a client must be at the right node at the right
   *     time
   * @param faults the faults that expose the bug; empty if none are needed
   * @param length the duration of the workload
   */
  private record Mode(
      String name,
      String workload,
      String lane,
      int processes,
      List<String> faults,
      Duration length) {
    Mode(String name, String workload, String lane, int processes, List<String> faults) {
      this(name, workload, lane, processes, faults, LENGTH);
    }
  }

  private static final Duration LENGTH = Duration.ofSeconds(16);

  /** Workload duration for bugs that appear only after a node has been down and has rejoined. */
  private static final Duration LONGER = Duration.ofSeconds(21);

  /** Workload duration for bugs that appear as soon as a node restarts. */
  private static final Duration SHORTER = Duration.ofSeconds(10);

  /** The only bug that the nodes detect themselves: a killed node refuses to restart. */
  private static final String STAYS_DOWN = "purge-before-flush";

  private static final List<Mode> MODES =
      List.of(
          new Mode("local-strong-reads", "register", "strong", 30, List.of("partition-leader")),
          new Mode("dirty-read", "append", "strong", 10, List.of()),
          new Mode("answer-before-quorum", "register", "strong", 10, List.of("partition-leader")),
          new Mode("no-dedupe", "counter", "strong", 10, List.of("duplicate")),
          new Mode("stale-session-floor", "session", "strong-session", 10, List.of("delay")),
          new Mode("wall-clock-lww", "session", "eventual-majority", 10, List.of("clock-jump")),
          new Mode("no-fsync", "set", "eventual-majority", 10, List.of("kill-all")),
          new Mode("lost-hints", "register", "eventual-one", 10, List.of("kill")),
          new Mode(
              "copy-without-sessions", "session", "strong-session", 10, List.of("kill"), LONGER),
          new Mode(STAYS_DOWN, "set", "strong", 10, List.of("kill"), SHORTER));

  private static final String MODE = "mode";
  private static final int NODES = 3;
  private static final int RATE = 300;

  /**
   * The minimum number of served requests. A violation counts regardless; the minimum only extends
   * the run on a slow machine, where the planned duration would yield too few requests to expose
   * the bug.
   */
  private static final Sufficiency ENOUGH = new Sufficiency(1_000, 0, 0);

  private static final Duration FOUND_WITHIN = Duration.ofSeconds(60);

  @Override
  public String name() {
    return "broken";
  }

  @Override
  public String description() {
    return "the harness detects each of %d injected bugs".formatted(MODES.size());
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(40);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("0.." + (10 * MODES.size() - 1));
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    Mode mode = MODES.get((int) (seed % MODES.size()));
    Plan plan =
        LabRuns.plan(
            mode.workload(),
            List.of(mode.lane()),
            mode.faults(),
            NODES,
            mode.processes(),
            RATE,
            mode.length(),
            seed);
    RunResult result = LabRuns.run(plan, List.of(mode.name()), ENOUGH, context);
    Verdict verdict = result.verdict();
    boolean staysDown = mode.name().equals(STAYS_DOWN) && staysDown(result);
    return new Outcome(
        LabRuns.acknowledged(result),
        verdict.kind().name().toLowerCase(Locale.ROOT),
        staysDown || verdict.kind() == Verdict.Kind.INVALID,
        Map.of(
            MODE,
            mode.name(),
            "workload",
            mode.workload(),
            "lane",
            mode.lane(),
            "fault",
            String.join(",", mode.faults()),
            "found",
            staysDown ? "the killed node does not start again" : String.join(", ", found(result)),
            "because",
            verdict.reason()));
  }

  private static boolean staysDown(RunResult result) {
    return result.injections().stream()
        .anyMatch(each -> each.bitNanos().isPresent() && each.healedNanos().isEmpty());
  }

  /** Returns the names of the promised guarantees that were violated. */
  static Set<String> found(RunResult result) {
    return result.lanes().stream()
        .flatMap(lane -> broken(lane).stream())
        .map(Guarantee::word)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<Guarantee> broken(LaneResult lane) {
    return lane.judgement().verdicts().entrySet().stream()
        .filter(verdict -> lane.lane().promised().contains(verdict.getKey()))
        .filter(verdict -> verdict.getValue().kind() == Verdict.Kind.INVALID)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  @Override
  public boolean keepsFiles(ResultLine line) {
    return !foundInTime(line);
  }

  @Override
  public List<String> objections(Collection<ResultLine> lines) {
    return missedTooOften(lines);
  }

  /** Describes each bug that fewer than nine in ten seeds detected in time. */
  static List<String> missedTooOften(Collection<ResultLine> lines) {
    Map<String, List<ResultLine>> modes =
        lines.stream()
            .collect(
                Collectors.groupingBy(
                    line -> line.outcome().details().getOrDefault(MODE, "a run that failed"),
                    TreeMap::new,
                    Collectors.toList()));
    List<String> objections = new ArrayList<>();
    modes.forEach(
        (mode, seeds) -> {
          long found = seeds.stream().filter(BrokenLab::foundInTime).count();
          if (found < seeds.size() - seeds.size() / 10) {
            objections.add(
                "%s detected within %d s by %d of %d seeds"
                    .formatted(mode, FOUND_WITHIN.toSeconds(), found, seeds.size()));
          }
        });
    return objections;
  }

  private static boolean foundInTime(ResultLine line) {
    return line.outcome().asExpected() && line.elapsed().compareTo(FOUND_WITHIN) <= 0;
  }
}
