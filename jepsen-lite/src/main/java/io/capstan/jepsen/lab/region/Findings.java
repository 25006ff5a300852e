package io.capstan.jepsen.lab.region;

import io.capstan.jepsen.lab.LabLiveness;
import io.capstan.runtime.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** The measurements and failed checks of the steps. Thread-safe. */
public final class Findings {
  private final BiConsumer<String, Object> report;
  private final List<String> problems = new ArrayList<>();
  private final LabLiveness liveness;
  private int livenessMisses;
  private long requests;

  /** Creates findings that pass each measurement to {@code report}, one at a time. */
  public Findings(BiConsumer<String, Object> report, LabLiveness liveness) {
    this.liveness = liveness;
    this.report = report;
  }

  synchronized void put(String name, Object value) {
    report.accept(name, value);
  }

  /** Records a measurement, and a problem unless it is acceptable. */
  synchronized void check(String name, Object value, boolean acceptable) {
    put(name, value);
    if (!acceptable) {
      problems.add(name + " is " + value);
    }
  }

  /** Like {@link #check}, for failures or an outage that {@link #liveness} also knows of. */
  synchronized void checkLiveness(String name, Object value, boolean acceptable) {
    check(name, value, acceptable);
    livenessMisses += acceptable ? 0 : 1;
  }

  LabLiveness liveness() {
    return liveness;
  }

  /** Returns true if there are problems, and all of them come from {@link #checkLiveness}. */
  public synchronized boolean hasOnlyLivenessMisses() {
    return livenessMisses > 0 && livenessMisses == problems.size();
  }

  /** Records the number of violations, which must be zero, and the first one. */
  void checkNone(String name, List<String> violations) {
    check(
        name,
        violations.isEmpty() ? "0" : violations.size() + "; first: " + violations.get(0),
        violations.isEmpty());
  }

  /** Runs a step and records its duration. */
  void time(String name, Runnable step) {
    long start = Ticker.system().nanos();
    step.run();
    put(name + "_seconds", (Ticker.system().nanos() - start) / 1e9);
  }

  synchronized void addRequests(long count) {
    requests += count;
  }

  public synchronized long requests() {
    return requests;
  }

  public synchronized List<String> problems() {
    return List.copyOf(problems);
  }
}
