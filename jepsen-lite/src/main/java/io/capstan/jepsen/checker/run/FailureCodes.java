package io.capstan.jepsen.checker.run;

import io.capstan.jepsen.history.Operation;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The counts of failed and indeterminate requests by error code. The code is the upper-case word at
 * the start of the error, such as {@code DISK_FULL}.
 *
 * @param counts the counts by code, most frequent first
 */
public record FailureCodes(Map<String, Integer> counts) {
  /** The key for errors that do not start with a code. */
  public static final String OTHER = "other";

  private static final Pattern CODE = Pattern.compile("([A-Z][A-Z0-9_]*)(:.*)?", Pattern.DOTALL);

  public FailureCodes {
    counts = Collections.unmodifiableMap(new LinkedHashMap<>(counts));
  }

  /** Counts the error codes of all unacknowledged operations. */
  public static FailureCodes of(List<Operation> operations) {
    return ofErrors(
        operations.stream()
            .filter(operation -> !operation.acknowledged())
            .map(operation -> operation.end().receipt())
            .toList());
  }

  static FailureCodes ofErrors(List<String> errors) {
    Map<String, Integer> counts = new TreeMap<>();
    errors.forEach(error -> counts.merge(code(error), 1, Integer::sum));
    Map<String, Integer> sorted = new LinkedHashMap<>();
    counts.entrySet().stream()
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .forEach(entry -> sorted.put(entry.getKey(), entry.getValue()));
    return new FailureCodes(sorted);
  }

  static String code(String error) {
    Matcher matcher = CODE.matcher(error);
    return matcher.matches() ? matcher.group(1) : OTHER;
  }

  /** Returns, for example, {@code 1203 DISK_FULL, 12 OUTCOME_UNKNOWN}; empty if nothing failed. */
  @Override
  public String toString() {
    return counts.entrySet().stream()
        .map(entry -> entry.getValue() + " " + entry.getKey())
        .collect(Collectors.joining(", "));
  }
}
