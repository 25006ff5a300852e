package io.capstan.jepsen.lab;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.checker.liveness.LivenessVerdict;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.cluster.NoiseMonitor;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The liveness evidence of one seed: the verdicts of its jepsen runs, or its failed requests and
 * node exits. A load lab always leaves a healthy majority, so none of its requests may fail, except
 * during a {@link Stall}, which makes the verdict UNKNOWN. Thread-safe.
 */
public final class LabLiveness {
  private static final String VERDICT = "liveness";

  /** The detail that marks an attempt which is followed by a rerun. */
  private static final String STALLED = "stalled";

  /** The most failures whose times are kept. No stall excuses a greater number. */
  private static final int FAILURES_TIMED_MAX = 100_000;

  /** The failures that a stall can cause. A response that fails a check counts as INTERNAL. */
  private static final Set<Failure> CAUSED_BY_DELAYS =
      Set.of(
          Failure.UNAVAILABLE,
          Failure.OVERLOADED,
          Failure.NOT_LEADER,
          Failure.NOT_CAUGHT_UP,
          Failure.BOUND_NOT_MET,
          Failure.OUTCOME_UNKNOWN,
          Failure.DEADLINE_EXCEEDED);

  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(1);

  private final Ticker ticker;
  private final AtomicLong pending = new AtomicLong();
  private final AtomicLong served = new AtomicLong();
  private volatile String phase = "load";

  // Guarded by this. The failure counts are by phase, then by error code.
  private final Map<String, Map<String, Long>> failures = new LinkedHashMap<>();
  private final List<Interval> failedRequests = new ArrayList<>();
  private final List<LivenessVerdict> verdicts = new ArrayList<>();
  private final List<Function<List<Stall>, LivenessVerdict>> deferred = new ArrayList<>();
  private boolean hasInexcusableFailure;
  private boolean isSoleObjection;
  private Optional<NoiseMonitor> monitor = Optional.empty();

  /** The noise of the whole seed, on the clock of the tracked requests. */
  private Optional<Noise> noise = Optional.empty();

  /** The noise of a jepsen run, which includes its proxies, on the clock of its history. */
  private Optional<Noise> noiseOfRun = Optional.empty();

  private record Interval(long fromNanos, long untilNanos) {}

  public LabLiveness() {
    this(Ticker.system());
  }

  LabLiveness(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Runs a seed while stalls are measured. */
  Outcome measuring(Supplier<Outcome> seed) {
    try (NoiseMonitor started = NoiseMonitor.start(ticker)) {
      synchronized (this) {
        monitor = Optional.of(started);
      }
      Outcome outcome = seed.get();
      measured(started.stop());
      return outcome;
    }
  }

  synchronized void measured(Noise ofSeed) {
    noise = Optional.of(ofSeed);
  }

  /** Measures the stalls of a network's proxies. */
  public synchronized void watch(FaultyNetwork network) {
    monitor.ifPresent(running -> network.proxyLoop().ifPresent(running::watch));
  }

  /** Names the phase to which the requests sent from now on belong. */
  public void phase(String name) {
    phase = name;
  }

  /** Counts the outcome of a request that was just sent, and returns the request. */
  public <T> CompletionStage<T> track(CompletionStage<T> request) {
    String sentIn = phase;
    long sent = ticker.nanos();
    pending.incrementAndGet();
    return request.whenComplete((answer, failure) -> {
      if (failure == null) {
        served.incrementAndGet();
      } else {
        addFailure(sentIn, CapstanException.from(failure), sent, ticker.nanos());
      }
      pending.decrementAndGet();
    });
  }

  /** Returns a source of the same requests that tracks each one. */
  public LongFunction<CompletionStage<?>> tracking(LongFunction<CompletionStage<?>> requests) {
    return number -> track(requests.apply(number));
  }

  /** Adds a failed request that was not tracked. The times are those of the system's ticker. */
  public synchronized void addFailure(
      String sentIn, CapstanException failure, long fromNanos, long untilNanos) {
    failures
        .computeIfAbsent(sentIn, added -> new TreeMap<>())
        .merge(failure.failure().name(), 1L, Long::sum);
    if (!CAUSED_BY_DELAYS.contains(failure.failure())
        || failedRequests.size() == FAILURES_TIMED_MAX) {
      hasInexcusableFailure = true;
    } else {
      failedRequests.add(new Interval(fromNanos, untilNanos));
    }
  }

  /** Adds successful requests that were not tracked. */
  public void addServed(long requests) {
    served.addAndGet(requests);
  }

  /**
   * Adds an outage, which must not exceed the liveness bound. The times are those of the system's
   * ticker.
   */
  public synchronized void addOutage(String subject, long fromNanos, long untilNanos) {
    deferred.add(stalls -> Liveness.checkOutage(subject, fromNanos, untilNanos, stalls));
  }

  /** Adds the verdict of a jepsen run, which has measured and considered its own noise. */
  public synchronized void add(LivenessVerdict verdict, Noise ofRun) {
    verdicts.add(verdict);
    noiseOfRun = Optional.of(ofRun);
  }

  private synchronized void addViolation(String reason) {
    verdicts.add(LivenessVerdict.of(Verdict.Kind.INVALID, reason));
  }

  /**
   * Notes that the seed fails its lab's own criteria, but only through the failures and outages
   * that were reported here. If stalls can explain these, the seed is rerun.
   */
  public synchronized void markAsSoleObjection() {
    isSoleObjection = true;
  }

  /** Waits for the requests in flight and collects the exits. Call before the nodes are killed. */
  void finish(Collection<? extends Node> nodes) {
    if (!Poll.system().until(RESPONSE_TIMEOUT, () -> pending.get() == 0)) {
      addViolation(pending + " requests got no response");
    }
    for (Node node : nodes) {
      node.takeUnexpectedExits()
          .forEach(code -> addViolation(node.id() + " exited with code " + code));
    }
  }

  Verdict verdict() {
    return finding().verdict();
  }

  private synchronized LivenessVerdict finding() {
    List<Stall> stalls = noise.map(Noise::stalls).orElse(List.of());
    List<LivenessVerdict> all = new ArrayList<>(verdicts);
    if (!failures.isEmpty()) {
      all.add(judgeFailures(stalls));
    } else if (served.get() > 0) {
      all.add(LivenessVerdict.of(Verdict.Kind.VALID, "all " + served + " requests succeeded"));
    }
    deferred.forEach(check -> all.add(check.apply(stalls)));
    return all.isEmpty()
        ? LivenessVerdict.of(Verdict.Kind.UNKNOWN, "no request was judged")
        : LivenessVerdict.worst(all);
  }

  private LivenessVerdict judgeFailures(List<Stall> stalls) {
    String miss = "requests failed: " + describeFailures();
    Predicate<Interval> stalled =
        request ->
            stalls.stream()
                .anyMatch(stall -> stall.affects(request.fromNanos(), request.untilNanos()));
    if (hasInexcusableFailure
        || !failedRequests.stream().allMatch(stalled)
        || hasLongOutage(stalls)) {
      return LivenessVerdict.of(Verdict.Kind.INVALID, miss);
    }
    return LivenessVerdict.explained(
        miss,
        stalls,
        failedRequests.stream().mapToLong(Interval::fromNanos).min().orElseThrow(),
        failedRequests.stream().mapToLong(Interval::untilNanos).max().orElseThrow());
  }

  /** Returns true if overlapping failures span more than the liveness bound and the stalls. */
  private boolean hasLongOutage(List<Stall> stalls) {
    RangeSet<Long> outages = TreeRangeSet.create();
    failedRequests.forEach(one -> outages.add(Range.closed(one.fromNanos(), one.untilNanos())));
    return outages.asRanges().stream()
        .map(one ->
            Liveness.checkOutage("requests", one.lowerEndpoint(), one.upperEndpoint(), stalls))
        .anyMatch(outage -> outage.verdict().kind() == Verdict.Kind.INVALID);
  }

  /** Returns the noise as a phrase, if it was measured. */
  synchronized Optional<String> noiseSummary() {
    return noiseOfRun.or(() -> noise).map(Noise::summary);
  }

  private String describeFailures() {
    List<String> counts = new ArrayList<>();
    failures.forEach((sentIn, codes) ->
        codes.forEach((code, count) -> counts.add("%d %s (%s)".formatted(count, code, sentIn))));
    return String.join(", ", counts);
  }

  /** Adds the verdict to an outcome. If liveness is required, only VALID is as expected. */
  synchronized Outcome addTo(Outcome outcome, boolean required, boolean mayRerun) {
    Verdict verdict = verdict();
    Map<String, String> details = new TreeMap<>(outcome.details());
    details.put(VERDICT, verdict.kind().name().toLowerCase(Locale.ROOT));
    details.put("liveness_because", verdict.reason());
    if (!failures.isEmpty()) {
      details.put("failures_by_phase", describeFailures());
    }
    noiseSummary().ifPresent(summary -> details.put("noise", summary));
    if (mayRerun && finding().stalled() && failsOnlyLiveness(outcome, required)) {
      details.put(STALLED, "true");
    }
    boolean asExpected = outcome.asExpected() && (!required || verdict.isValid());
    return new Outcome(outcome.operations(), outcome.verdict(), asExpected, details);
  }

  /** Returns true if a liveness miss fails the seed, and nothing else is wrong or in doubt. */
  private boolean failsOnlyLiveness(Outcome outcome, boolean required) {
    // Some labs tolerate an occasional UNKNOWN safety verdict.
    return outcome.asExpected()
        ? required && !outcome.verdict().equals("unknown")
        : isSoleObjection && !outcome.verdict().equals(SeedRunner.ERROR);
  }

  /** Returns true if a first attempt failed only through misses that stalls can explain. */
  static boolean deservesRerun(Outcome outcome) {
    return outcome.details().containsKey(STALLED);
  }

  /** Returns true if a stored outcome has the liveness verdict VALID. */
  static boolean isValid(Outcome outcome) {
    return "valid".equals(outcome.details().get(VERDICT));
  }
}
