package io.capstan.jepsen.history;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The recognition of transactions, which Jepsen tests record under many function names. */
public final class TransactionSyntax {
  private static final Pattern FIRST_STEP =
      Pattern.compile("\\[\\s*\\[\"?:?(r|read|get|w|write|append)\"?[ ,]");

  private TransactionSyntax() {}

  /** Returns true if the event's function is {@code txn}, or its value consists of steps. */
  public static boolean isTransaction(Event event) {
    return event.operation().equals("txn") || hasSteps(event.value());
  }

  /** Returns true if a value begins like a sequence of {@code [verb key value]}. */
  public static boolean hasSteps(@Nullable String value) {
    return value != null && FIRST_STEP.matcher(value).lookingAt();
  }
}
