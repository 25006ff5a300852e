package io.capstan.jepsen.checker.liveness;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.FailureCodes;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * The liveness checker of one lane. While the clients beside a node can reach a healthy majority,
 * each kind of their requests must satisfy three rules:
 *
 * <ul>
 *   <li>No outage is longer than the bound. An outage is the wait of one request, or a series of
 *       failures without a success.
 *   <li>Once a phase has lasted for its bound, at most a tenth of the requests fail. This detects a
 *       partial outage, such as that of one shard. A brief burst is subject only to the first rule.
 *   <li>If requests keep losing conflicts or waiting for locks, some client wins within the bound.
 * </ul>
 *
 * <p>A miss is UNKNOWN instead of INVALID if it disappears without the time that {@link Stall
 * stalls} affected. So a short stall does not excuse a long outage.
 */
public final class Liveness {
  /** The time that a store has to recover from a fault that leaves a healthy majority. */
  public static final Duration BOUND = Duration.ofSeconds(10);

  private static final int FAILED_PERCENT_MAX = 10;

  /** Fewer failures than this are too few to estimate a rate. */
  private static final int FAILURES_MIN = 5;

  /** The longest series of failures that is a burst rather than a partial outage. */
  private static final Duration BURST_MAX = BOUND.dividedBy(2);

  /** The most that a pause between two failed requests adds to an outage. */
  private static final Duration PAUSE_MAX = BOUND.dividedBy(2);

  private final List<String> violations = new ArrayList<>();
  private final List<LivenessVerdict> explained = new ArrayList<>();
  private final List<Stall> stalls;
  private long longestOutageNanos;

  /** A lane's verdict, and the longest outage while a healthy majority was reachable. */
  public record Result(LivenessVerdict finding, Duration longestOutage) {
    public Verdict verdict() {
      return finding.verdict();
    }
  }

  private record Outage(long fromNanos, long untilNanos) {
    long nanos() {
      return untilNanos - fromNanos;
    }
  }

  private Liveness(List<Stall> stalls) {
    this.stalls = stalls;
  }

  /**
   * Checks a lane. The verdict is UNKNOWN if some kind of request could not have shown a violation.
   *
   * @param phases adjacent phases, in order
   */
  public static Result check(List<Operation> operations, List<Phase> phases, List<Stall> stalls) {
    Liveness check = new Liveness(stalls);
    Map<String, List<Operation>> kinds = RequestKinds.group(operations);
    List<String> unjudged = new ArrayList<>(kinds.isEmpty() ? List.of("requests") : List.of());
    kinds.forEach((kind, requests) -> {
      if (!check.judgeKind(kind, requests, phases)) {
        unjudged.add(kind);
      }
      // One operation can show a violation, but may be too rare to require evidence of.
      Map<String, List<Operation>> parts = RequestKinds.byOperation(requests);
      if (parts.size() > 1) {
        parts.forEach((operation, part) -> check.judgeKind(operation, part, phases));
      }
    });
    RequestKinds.byOperation(operations)
        .forEach((kind, requests) -> check.judgeContention(kind, requests, phases));
    RequestKinds.byOperation(RequestKinds.correctRefusals(operations))
        .forEach((kind, requests) -> check.judgeWaits(kind, requests, phases));
    return new Result(check.verdict(unjudged), Duration.ofNanos(check.longestOutageNanos));
  }

  /** Checks a single outage that the caller has timed. */
  public static LivenessVerdict checkOutage(
      String subject, long fromNanos, long untilNanos, List<Stall> stalls) {
    Liveness check = new Liveness(stalls);
    Phase phase = new Phase("during a fault", fromNanos, untilNanos, Set.of(), BOUND);
    var unused =
        check.judgeOutages(
            subject, List.of(new Outage(fromNanos, untilNanos)), new Window(List.of(phase)));
    return check.verdict(List.of());
  }

  private LivenessVerdict verdict(List<String> unjudged) {
    if (!violations.isEmpty()) {
      String more = violations.size() == 1 ? "" : " (and %d more)".formatted(violations.size() - 1);
      return LivenessVerdict.of(Verdict.Kind.INVALID, violations.get(0) + more);
    } else if (!unjudged.isEmpty()) {
      return LivenessVerdict.of(
          Verdict.Kind.UNKNOWN,
          "no window with a healthy majority was long enough to judge "
              + String.join(", ", unjudged));
    } else if (!explained.isEmpty()) {
      return explained.get(0);
    }
    return LivenessVerdict.of(
        Verdict.Kind.VALID, "the longest outage took " + seconds(longestOutageNanos));
  }

  /** Returns true if the requests of some window spanned more than its bound. */
  private boolean judgeKind(String kind, List<Operation> requests, List<Phase> phases) {
    boolean judged = false;
    for (String node : nodesOf(requests)) {
      for (Window window : Window.of(node, phases)) {
        List<Operation> inside =
            requests.stream()
                .filter(one -> one.invoke().node().equals(node) && window.overlaps(one))
                .sorted(Comparator.comparingLong(one -> one.end().nanos()))
                .toList();
        String subject = kind + " beside " + node;
        judged |= judgeOutages(subject, outages(inside, window), window);
        window.phases().forEach(phase -> judgeFailures(subject, inside, phase));
      }
    }
    return judged;
  }

  /** Judges only how long each request took, for those that are neither progress nor failure. */
  private void judgeWaits(String kind, List<Operation> requests, List<Phase> phases) {
    for (String node : nodesOf(requests)) {
      for (Window window : Window.of(node, phases)) {
        List<Outage> waits =
            requests.stream()
                .filter(one -> one.invoke().node().equals(node) && window.overlaps(one))
                .map(one -> waitOf(one, window))
                .toList();
        var unused = judgeOutages(kind + " beside " + node, waits, window);
      }
    }
  }

  private static Outage waitOf(Operation request, Window window) {
    return new Outage(
        Math.max(request.invoke().nanos(), window.fromNanos()),
        Math.min(request.end().nanos(), window.untilNanos()));
  }

  private static List<String> nodesOf(List<Operation> requests) {
    return requests.stream().map(one -> one.invoke().node()).distinct().sorted().toList();
  }

  private void judgeContention(String kind, List<Operation> requests, List<Phase> phases) {
    for (String node : nodesOf(requests)) {
      for (Window window : Window.of(node, phases)) {
        List<Operation> winsAndLosses =
            requests.stream()
                .filter(window::overlaps)
                .filter(one ->
                    one.acknowledged()
                        || (one.invoke().node().equals(node) && RequestKinds.isContended(one)))
                .sorted(Comparator.comparingLong(one -> one.end().nanos()))
                .toList();
        judgeMisses(
            periodsWithoutWinner(winsAndLosses, window),
            window,
            period ->
                "%s beside %s kept losing conflicts or locks, and no client won within the bound"
                    .formatted(kind, node));
      }
    }
  }

  private static List<Outage> periodsWithoutWinner(List<Operation> byCompletion, Window window) {
    List<Outage> periods = new ArrayList<>();
    int losses = 0;
    long firstLoss = 0;
    for (Operation request : byCompletion) {
      long end = Math.min(request.end().nanos(), window.untilNanos());
      losses = request.acknowledged() ? 0 : losses + 1;
      if (losses == 1) {
        firstLoss = end;
      } else if (losses >= FAILURES_MIN) {
        periods.add(new Outage(firstLoss, end));
      }
    }
    return periods;
  }

  /** Returns the outage up to the completion of each request, clipped to the window. */
  private static List<Outage> outages(List<Operation> byCompletion, Window window) {
    List<Outage> outages = new ArrayList<>();
    long lastSuccess = window.fromNanos();
    Outage failing = null;
    for (Operation request : byCompletion) {
      Outage wait = waitOf(request, window);
      long from = wait.fromNanos();
      long until = wait.untilNanos();
      outages.add(wait);
      if (!request.acknowledged()) {
        long since = Math.max(from, lastSuccess);
        if (failing != null) {
          long uncounted = Math.max(0, since - failing.untilNanos() - PAUSE_MAX.toNanos());
          since = Math.min(since, failing.fromNanos() + uncounted);
        }
        failing = new Outage(since, until);
        outages.add(failing);
        continue;
      }
      if (failing != null) {
        // The store may have been available while nobody asked, so that time does not count.
        long idle = Math.max(0, from - failing.untilNanos());
        outages.add(new Outage(failing.fromNanos(), until - idle));
      }
      failing = null;
      lastSuccess = until;
    }
    return outages;
  }

  private boolean judgeOutages(String subject, List<Outage> outages, Window window) {
    outages.forEach(outage -> longestOutageNanos = Math.max(longestOutageNanos, outage.nanos()));
    judgeMisses(outages, window, outage -> describe(subject, outage, window));
    return !outages.isEmpty()
        && window.exceedsBound(
            outages.get(0).fromNanos(),
            outages.stream().mapToLong(Outage::untilNanos).max().orElseThrow());
  }

  /** Reports the longest period over the bound, and prefers one that no stall can explain. */
  private void judgeMisses(List<Outage> periods, Window window, Function<Outage, String> miss) {
    List<Outage> longestFirst =
        periods.stream()
            .filter(period -> window.exceedsBound(period.fromNanos(), period.untilNanos()))
            .sorted(Comparator.comparingLong(Outage::nanos).reversed())
            .toList();
    for (Outage period : longestFirst) {
      long affected = Stall.affectedNanos(stalls, period.fromNanos(), period.untilNanos());
      if (period.nanos() - affected
          > window.bound(period.fromNanos(), period.untilNanos()).toNanos()) {
        violations.add(miss.apply(period));
        return;
      }
    }
    if (!longestFirst.isEmpty()) {
      Outage longest = longestFirst.get(0);
      explained.add(
          LivenessVerdict.explained(
              miss.apply(longest), stalls, longest.fromNanos(), longest.untilNanos()));
    }
  }

  private static String describe(String subject, Outage outage, Window window) {
    return "%s were not served for %s %s; the bound is %d s"
        .formatted(
            subject,
            seconds(outage.nanos()),
            window.mainPhase(outage.fromNanos(), outage.untilNanos()).name(),
            window.bound(outage.fromNanos(), outage.untilNanos()).toSeconds());
  }

  private void judgeFailures(String subject, List<Operation> requests, Phase phase) {
    long recovered = phase.fromNanos() + phase.bound().toNanos();
    List<Operation> late =
        requests.stream()
            .filter(
                one -> one.invoke().nanos() >= recovered && one.end().nanos() <= phase.untilNanos())
            .toList();
    if (!failTooOften(late)) {
      return;
    }
    String miss =
        "%d of %d %s failed %s, after the first %d s: %s"
            .formatted(
                late.stream().filter(one -> !one.acknowledged()).count(),
                late.size(),
                subject,
                phase.name(),
                phase.bound().toSeconds(),
                FailureCodes.of(late));
    // A success during a stall still counts, so only failures can be explained away.
    if (failTooOften(late.stream().filter(one -> one.acknowledged() || !isStalled(one)).toList())) {
      violations.add(miss);
    } else {
      explained.add(LivenessVerdict.explained(miss, stalls, recovered, phase.untilNanos()));
    }
  }

  private boolean isStalled(Operation request) {
    return stalls.stream()
        .anyMatch(stall -> stall.affects(request.invoke().nanos(), request.end().nanos()));
  }

  private static boolean failTooOften(List<Operation> requests) {
    LongSummaryStatistics starts =
        requests.stream()
            .filter(one -> !one.acknowledged())
            .mapToLong(one -> one.invoke().nanos())
            .summaryStatistics();
    long failed = starts.getCount();
    return failed >= FAILURES_MIN
        && starts.getMax() - starts.getMin() > BURST_MAX.toNanos()
        && 100 * failed > (long) FAILED_PERCENT_MAX * requests.size();
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
  }
}
