package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.history.History;

/**
 * The generator and checks of a workload in which odd keys are counters and even keys are
 * registers.
 */
final class RegistersAndCounters {
  private RegistersAndCounters() {}

  static OperationGenerator generator() {
    OperationGenerator counters = OperationGenerator.counter();
    OperationGenerator registers = OperationGenerator.compareAndSet();
    return (client, key) -> (isCounter(key) ? counters : registers).draw(client, key);
  }

  static Judgement judge(LaneHistory lane, Bounds bounds) {
    History registers = HistoryTransforms.filterKeys(key -> !isCounter(key), lane.history());
    History counters =
        HistoryTransforms.filterKeys(RegistersAndCounters::isCounter, lane.history());
    return RegisterJudge.judgeCasRegisters(lane.subhistory(registers), bounds)
        .and(CounterJudge.judge(lane.subhistory(counters), bounds));
  }

  private static boolean isCounter(String key) {
    return key.matches(".*[13579]");
  }
}
