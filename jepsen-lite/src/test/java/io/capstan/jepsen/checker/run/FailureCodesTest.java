package io.capstan.jepsen.checker.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailureCodesTest {
  private static FailureCodes of(String... errors) {
    List<Event> events = new ArrayList<>();
    for (String error : errors) {
      int process = events.size();
      Event asked =
          new Event(Event.Type.INVOKE, process, process, "n1", "strong", "write", "k", "1");
      Event.Type type = error.isEmpty() ? Event.Type.OK : Event.Type.FAIL;
      events.add(asked);
      events.add(asked.end(type, process, null).answeredBy("", error));
    }
    return FailureCodes.of(Operation.of(events));
  }

  @Test
  void theMostFrequentCodeIsNamedFirst() {
    assertEquals(
        "2 OUTCOME_UNKNOWN, 1 DISK_FULL, 1 other",
        of(
                "DISK_FULL: 0 bytes are free",
                "",
                "OUTCOME_UNKNOWN: not served in 3 attempts",
                "the row is not a list: 7",
                "OUTCOME_UNKNOWN")
            .toString());
  }

  @Test
  void theSummaryIsEmptyWithoutFailures() {
    assertEquals("", of("", "").toString());
  }
}
