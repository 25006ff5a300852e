package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LabLiveness;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.CheckedLoad;
import io.capstan.runtime.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** A seed's settings and measurements, which are also printed as progress. Not thread-safe. */
final class LabReport {
  private final LabContext context;
  private final Map<String, String> details = new TreeMap<>();

  LabReport(LabContext context) {
    this.context = context;
  }

  /** Records and returns the value of an environment variable. */
  String setting(String variable, String fallback) {
    String value = System.getenv().getOrDefault(variable, fallback);
    put(variable, value);
    return value;
  }

  /** Records and returns the positive integer in an environment variable. */
  int setting(String variable, int fallback) {
    return number(variable, fallback, "[1-9][0-9]{0,8}", "a positive integer");
  }

  /** Records and returns an environment variable whose default, 0, turns something off. */
  int optionalSetting(String variable) {
    return number(variable, 0, "[0-9]{1,9}", "a nonnegative integer");
  }

  private int number(String variable, int fallback, String pattern, String expected) {
    String text = setting(variable, Integer.toString(fallback));
    if (!text.matches(pattern)) {
      throw new IllegalArgumentException(
          "%s is \"%s\"; set it to %s, such as %d".formatted(variable, text, expected, fallback));
    }
    return Integer.parseInt(text);
  }

  /** Records and returns the comma-separated choices in an environment variable. */
  List<String> choices(String variable, List<String> all, List<String> fallback) {
    String text = setting(variable, String.join(",", fallback));
    List<String> chosen = List.of(text.split(",", -1));
    if (!all.containsAll(chosen)) {
      throw new IllegalArgumentException(
          "%s is \"%s\"; choose from %s".formatted(variable, text, String.join(",", all)));
    }
    return chosen;
  }

  void put(String name, Object value) {
    String text =
        value instanceof Double number
            ? String.format(Locale.ROOT, "%.2f", number)
            : value.toString();
    details.put(name, text);
    context.progress().accept(name + ": " + text);
  }

  LabLiveness liveness() {
    return context.liveness();
  }

  /** Runs a step and records its duration. */
  void time(String name, Runnable step) {
    long start = Ticker.system().nanos();
    step.run();
    put(name + "_seconds", (Ticker.system().nanos() - start) / 1e9);
  }

  /** Returns an outcome that is as expected if neither the loads nor the lab found a problem. */
  Outcome outcome(List<CheckedLoad> loads, List<String> otherProblems) {
    List<String> problems = new ArrayList<>();
    loads.forEach(load -> problems.addAll(load.problems()));
    problems.addAll(otherProblems);
    long unserved = loads.stream().filter(CheckedLoad::hasUnservedRequests).count();
    if (unserved > 0 && unserved == problems.size()) {
      liveness().markAsSoleObjection();
    }
    return outcome(loads.stream().mapToLong(CheckedLoad::acknowledged).sum(), problems);
  }

  /** Returns an outcome that is as expected if there are no problems. */
  Outcome outcome(long operations, List<String> problems) {
    details.put("problems", String.join("; ", problems));
    return new Outcome(
        operations, problems.isEmpty() ? "passed" : "failed", problems.isEmpty(), details);
  }
}
