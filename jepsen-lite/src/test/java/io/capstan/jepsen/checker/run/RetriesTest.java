package io.capstan.jepsen.checker.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetriesTest {
  private static Operation increment(Event.Type type, String receipt) {
    Event invoke = new Event(Event.Type.INVOKE, 0, 0, "n1", "http-strong", "increment", "k", "1");
    return new Operation(invoke, invoke.end(type, 1, null).answeredBy("", receipt), 0, 1);
  }

  @Test
  void retriedWritesAreCountedByTheErrorOfTheirFirstAttempt() {
    List<Operation> operations =
        List.of(
            increment(Event.Type.OK, "n1"),
            increment(Event.Type.INFO, "NO_RESPONSE: reset"),
            increment(Event.Type.OK, "n1" + Retries.receiptSuffix("ABANDONED")),
            increment(Event.Type.OK, "n2" + Retries.receiptSuffix("NO_RESPONSE: reset")),
            increment(
                Event.Type.INFO,
                "NO_RESPONSE: reset" + Retries.receiptSuffix("NO_RESPONSE: reset")));
    assertEquals(
        "3 (2 NO_RESPONSE, 1 ABANDONED), of which 2 succeeded", Retries.of(operations).toString());
  }
}
