package io.capstan.jepsen.report;

import io.capstan.client.shell.output.Table;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.run.RunResult;
import java.io.PrintStream;
import java.util.List;
import java.util.stream.Collectors;

/** A table of selected operations of a run, for a terminal. */
public final class WitnessText {
  private WitnessText() {}

  /** Prints each operation with its times on the run's clock and its concurrent faults. */
  public static void print(List<Operation> operations, RunResult run, PrintStream out) {
    RunClock clock = RunClock.of(run);
    Table table = new Table("FROM", "TO", "PROCESS", "NODE", "KEY", "REQUEST", "RESULT", "FAULT");
    for (Operation operation : operations) {
      Event invoke = operation.invoke();
      String value = invoke.value();
      table.row(
          Numbers.seconds(clock.seconds(invoke.nanos())),
          operation.unknown()
              ? Numbers.NONE
              : Numbers.seconds(clock.seconds(operation.end().nanos())),
          invoke.process(),
          invoke.node().isEmpty() ? Numbers.NONE : PlainText.abbreviate(invoke.node()),
          PlainText.abbreviate(invoke.key()),
          PlainText.abbreviate(invoke.operation() + (value == null ? "" : " " + value)),
          PlainText.abbreviate(result(operation)),
          faults(operation, run.injections()));
    }
    table.print(out);
  }

  private static String result(Operation operation) {
    String word = Marks.word(operation.end().type());
    if (!operation.acknowledged()) {
      String error = operation.end().receipt();
      return error.isEmpty() ? word : word + ": " + error;
    }
    String value = operation.end().value();
    boolean isRead = operation.invoke().operation().startsWith("read");
    return value == null && !isRead ? word : word + " " + (value == null ? "nil" : value);
  }

  private static String faults(Operation operation, List<Injection> injections) {
    String names =
        injections.stream()
            .filter(one -> one.injectedNanos() <= operation.end().nanos())
            .filter(one -> one.healedNanos().orElse(one.endedNanos()) >= operation.invoke().nanos())
            .map(Injection::fault)
            .collect(Collectors.joining(", "));
    return names.isEmpty() ? Numbers.NONE : PlainText.abbreviate(names);
  }
}
