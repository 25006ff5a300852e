package io.capstan.jepsen.lab;

import io.capstan.jepsen.checker.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The conversion of a run's named checks into its outcome. */
public final class CheckResults {
  private CheckResults() {}

  /** Reports each check, and returns an outcome that is as expected only if all are VALID. */
  public static Outcome outcome(
      Map<String, Verdict> verdicts,
      long operations,
      Map<String, String> otherDetails,
      Consumer<String> report) {
    Map<String, String> details = new TreeMap<>(otherDetails);
    List<Verdict> named =
        new ArrayList<>(List.of(new Verdict(Verdict.Kind.VALID, "all checks passed")));
    verdicts.forEach((check, verdict) -> {
      report.accept("%-7s %s: %s".formatted(verdict.kind(), check, verdict.reason()));
      details.put(check, word(verdict));
      named.add(new Verdict(verdict.kind(), check + ": " + verdict.reason()));
    });
    Verdict worst = Verdict.worst(named);
    details.put("because", worst.reason());
    return new Outcome(operations, word(worst), worst.isValid(), details);
  }

  private static String word(Verdict verdict) {
    return verdict.kind().name().toLowerCase(Locale.ROOT);
  }
}
