package io.capstan.jepsen.checker.run;

import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The writes that a client sent again after an unknown outcome. Each is one operation in the
 * history, whose receipt or error ends with a {@link #receiptSuffix}.
 *
 * @param acknowledged the number of retried writes that finally succeeded
 * @param causes the error codes of the first attempts
 */
public record Retries(int acknowledged, FailureCodes causes) {
  private static final String NOTE = "; retried after ";
  private static final Pattern CAUSE = Pattern.compile(NOTE + "(\\w+)$");

  /** Returns the suffix for the receipt of a write whose first attempt ended with this error. */
  public static String receiptSuffix(String firstError) {
    return NOTE + FailureCodes.code(firstError);
  }

  public static Retries of(List<Operation> operations) {
    List<Operation> acknowledged = operations.stream().filter(Operation::acknowledged).toList();
    return new Retries(causesOf(acknowledged).size(), FailureCodes.ofErrors(causesOf(operations)));
  }

  private static List<String> causesOf(List<Operation> operations) {
    return operations.stream()
        .map(operation -> CAUSE.matcher(operation.end().receipt()))
        .filter(Matcher::find)
        .map(matcher -> matcher.group(1))
        .toList();
  }

  public int writes() {
    return causes.counts().values().stream().mapToInt(Integer::intValue).sum();
  }

  /** Returns, for example, {@code 12 (9 ABANDONED, 3 NO_RESPONSE), of which 11 succeeded}. */
  @Override
  public String toString() {
    return "%d (%s), of which %d succeeded".formatted(writes(), causes, acknowledged);
  }
}
