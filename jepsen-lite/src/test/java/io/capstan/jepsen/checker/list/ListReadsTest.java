package io.capstan.jepsen.checker.list;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.Recorder;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListReadsTest {
  private final Recorder recorder = new Recorder(() -> 0);
  private int processes;

  /** Appends 1 and 2 succeeded, 3 is indeterminate, and 4 failed. Slashes separate the reads. */
  @ParameterizedTest
  @CsvSource({
    "[1 2], VALID, VALID",
    "[1]/[1 2]/[], VALID, VALID",
    "[2]/[1 2], INVALID, VALID", // one read lacks the first element
    "[1 2]/[2 1], INVALID, VALID", // two orders
    "[1 3]/[1 2], INVALID, VALID",
    "[1 3 2], VALID, VALID", // the indeterminate append took effect
    "[1 1 2], VALID, INVALID", // applied twice
    "[1 2 4], VALID, INVALID", // failed, but present
    "[9], VALID, INVALID", // never appended
  })
  void readsMustBeConsistentPrefixesWithoutDuplicates(
      String reads, Verdict.Kind prefix, Verdict.Kind duplicates) {
    recordOperation("append", "1", Event.Type.OK, "1");
    recordOperation("append", "2", Event.Type.OK, "2");
    recordOperation("append", "3", Event.Type.INFO, null);
    recordOperation("append", "4", Event.Type.FAIL, null);
    for (String read : reads.split("/", -1)) {
      recordOperation("read", null, Event.Type.OK, read);
    }
    ListReads found = ListReads.of(Operation.of(recorder.events()));
    assertEquals(prefix, found.consistentPrefix().kind(), found.toString());
    assertEquals(duplicates, found.noDuplicates().kind(), found.toString());
  }

  @Test
  void aHistoryWithoutReadsIsUnknown() {
    recordOperation("append", "1", Event.Type.OK, "1");
    ListReads found = ListReads.of(Operation.of(recorder.events()));
    assertEquals(Verdict.Kind.UNKNOWN, found.consistentPrefix().kind());
    assertEquals(Verdict.Kind.UNKNOWN, found.noDuplicates().kind());
  }

  @Test
  void aReadResultThatIsNotAListIsRefused() {
    recordOperation("read", null, Event.Type.OK, "7");
    List<Event> events = recorder.events();
    assertThrows(IllegalArgumentException.class, () -> ListReads.of(Operation.of(events)));
  }

  private void recordOperation(
      String verb, @Nullable String argument, Event.Type end, @Nullable String result) {
    recorder.end(recorder.invoke(processes++, verb, "k", argument), end, result);
  }
}
