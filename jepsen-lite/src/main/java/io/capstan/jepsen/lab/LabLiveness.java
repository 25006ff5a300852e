package io.capstan.jepsen.lab;

import io.capstan.error.CapstanException;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.cluster.Node;
import io.capstan.runtime.Poll;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/**
 * The liveness evidence of one seed: the verdicts of its jepsen runs, or its failed requests and
 * node exits. A load lab always leaves a healthy majority, so none of its requests may fail.
 * Thread-safe.
 */
public final class LabLiveness {
  private static final String VERDICT = "liveness";
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(1);

  private final AtomicLong pending = new AtomicLong();
  private final AtomicLong served = new AtomicLong();
  private volatile String phase = "load";

  // Guarded by this. The failure counts are by phase, then by error code.
  private final Map<String, Map<String, Long>> failures = new LinkedHashMap<>();
  private final List<Verdict> verdicts = new ArrayList<>();

  /** Names the phase to which the requests sent from now on belong. */
  public void phase(String name) {
    phase = name;
  }

  /** Counts the outcome of a request that was just sent, and returns the request. */
  public <T> CompletionStage<T> track(CompletionStage<T> request) {
    String sentIn = phase;
    pending.incrementAndGet();
    return request.whenComplete(
        (answer, failure) -> {
          if (failure == null) {
            served.incrementAndGet();
          } else {
            count(sentIn, CapstanException.from(failure).failure().name());
          }
          pending.decrementAndGet();
        });
  }

  /** Returns a source of the same requests that tracks each one. */
  public LongFunction<CompletionStage<?>> tracking(LongFunction<CompletionStage<?>> requests) {
    return number -> track(requests.apply(number));
  }

  private synchronized void count(String sentIn, String code) {
    failures.computeIfAbsent(sentIn, added -> new TreeMap<>()).merge(code, 1L, Long::sum);
  }

  /** Adds a liveness verdict that was reached elsewhere. */
  public synchronized void add(Verdict verdict) {
    verdicts.add(verdict);
  }

  /** Waits for the requests in flight and collects the exits. Call before the nodes are killed. */
  void finish(Collection<? extends Node> nodes) {
    if (!Poll.system().until(RESPONSE_TIMEOUT, () -> pending.get() == 0)) {
      add(new Verdict(Verdict.Kind.INVALID, pending + " requests got no response"));
    }
    for (Node node : nodes) {
      node.takeUnexpectedExits()
          .forEach(
              code ->
                  add(new Verdict(Verdict.Kind.INVALID, node.id() + " exited with code " + code)));
    }
  }

  synchronized Verdict verdict() {
    List<Verdict> all = new ArrayList<>(verdicts);
    if (!failures.isEmpty()) {
      all.add(new Verdict(Verdict.Kind.INVALID, "requests failed: " + describeFailures()));
    } else if (served.get() > 0) {
      all.add(new Verdict(Verdict.Kind.VALID, "all " + served + " requests succeeded"));
    }
    return all.isEmpty()
        ? new Verdict(Verdict.Kind.UNKNOWN, "no request was judged")
        : Verdict.worst(all);
  }

  private String describeFailures() {
    List<String> counts = new ArrayList<>();
    failures.forEach(
        (sentIn, codes) ->
            codes.forEach(
                (code, count) -> counts.add("%d %s (%s)".formatted(count, code, sentIn))));
    return String.join(", ", counts);
  }

  /** Adds the verdict to an outcome. If liveness is required, only VALID is as expected. */
  synchronized Outcome addTo(Outcome outcome, boolean required) {
    Verdict verdict = verdict();
    Map<String, String> details = new TreeMap<>(outcome.details());
    details.put(VERDICT, verdict.kind().name().toLowerCase(Locale.ROOT));
    details.put("liveness_because", verdict.reason());
    if (!failures.isEmpty()) {
      details.put("failures_by_phase", describeFailures());
    }
    boolean asExpected = outcome.asExpected() && (!required || verdict.isValid());
    return new Outcome(outcome.operations(), outcome.verdict(), asExpected, details);
  }

  /** Returns true if a stored outcome has the liveness verdict VALID. */
  static boolean isValid(Outcome outcome) {
    return "valid".equals(outcome.details().get(VERDICT));
  }
}
