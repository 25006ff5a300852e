package io.capstan.jepsen.checker.version;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.checker.HistoryText;
import io.capstan.jepsen.checker.Verdict;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests small histories. V, I and U stand for VALID, INVALID and UNKNOWN. */
class SessionGuaranteesTest {
  /** In the order: read your writes, monotonic reads, monotonic writes, writes follow reads. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // There is no read to check.
        "0 w x 1|UUUU",
        // A session sees its own write, and then misses it.
        "0 w x 1; 0 r x 1; 0 r x nil|IIUU",
        "0 w x 1; 0 r x 1; 0 r x 1|VVUU",
        // Another session may be behind.
        "0 w x 1; 1 r x nil|UUUU",
        // A newer write by another session satisfies read-your-writes.
        "0 w x 1; 1 w x 2; 0 r x 2|VUUU",
        // The second read returns an older value.
        "0 w x 1; 0 w x 2; 1 r x 2; 1 r x 1|UIVU",
        "0 w x 1; 0 w x 2; 1 r x 1; 1 r x 2|UVUU",
        // A reader that saw a session's second write must see its first.
        "0 w x 1; 0 w y 2; 1 r y 2; 1 r x nil|UUIU",
        "0 w x 1; 0 w y 2; 1 r y 2; 1 r x 1|UUVU",
        // A reader that saw a write must see the value that its writer had read.
        "0 w x 1; 1 r x 1; 1 w y 2; 2 r y 2; 2 r x nil|UUUI",
        "0 w x 1; 1 r x 1; 1 w y 2; 2 r y 2; 2 r x 1|UUUV",
        // A delete counts as a write of nil.
        "0 w x 1; 0 delete x nil; 0 r x 1|IUUU",
        "0 w x 1; 0 delete x nil; 0 r x nil|VUUU",
        // A value that was written twice may come from the newer write.
        "0 w x 1; 0 w x 2; 1 w x 1; 0 r x 1|VUUU",
        "0 w x 1; 0 w x 2; 0 r x 1|IUUU",
      })
  void onlyADefiniteViolationIsInvalid(String operations, String verdicts) {
    assertEquals(verdicts, letters(oneByOne(operations), false));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // No order is required across keys.
        "0 w x 1; 0 w y 2; 1 r y 2; 1 r x nil|UUUU",
        "0 w x 1; 1 r x 1; 1 w y 2; 2 r y 2; 2 r x nil|UUUU",
        // The guarantees still apply within one key.
        "0 w x 1; 0 w x 2; 1 r x 2; 1 r x nil|UIIU",
        "0 w x 1; 1 r x 1; 1 w x 2; 2 r x 2; 2 r x nil|UIUI",
        "0 w x 1; 1 r x 1; 1 w x 2; 2 r x 2; 2 r x 2|UVUV",
        "0 w x 1; 0 r x 1; 0 r x nil|IIUU",
      })
  void perKeySessionsIgnoreDependenciesAcrossKeys(String operations, String verdicts) {
    assertEquals(verdicts, letters(oneByOne(operations), true));
  }

  /** Copying the session's state for each write would exhaust this test's heap. */
  @Test
  void longSessionsAreCheckedWithoutExhaustingTheHeap() {
    StringBuilder operations = new StringBuilder("0 w k0 0");
    for (int i = 1; i < 60_000; i++) {
      String key = "k" + i / 100;
      operations.append("; %d w %s %d; %d r %2$s %3$d".formatted(i % 10, key, i, (i + 1) % 10));
    }
    assertEquals("VVVV", letters(oneByOne(operations.toString()), false));
  }

  /** Expands the operations into the events of a serial history. */
  private static String oneByOne(String operations) {
    StringBuilder events = new StringBuilder();
    for (String operation : operations.split("; ", -1)) {
      String[] words = operation.split(" ", -1);
      String asked = words[1].equals("r") ? "nil" : words[3];
      String name = String.join(" ", words[1], words[2]);
      events.append(
          "%s i %s %s; %s ok %s %s; ".formatted(words[0], name, asked, words[0], name, words[3]));
    }
    return events.substring(0, events.length() - 2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // Concurrent writes are unordered.
        "0 i w x 1; 1 i w x 2; 0 ok w x 1; 1 ok w x 2; 0 i r x nil; 0 ok r x 2|VUUU",
        "0 i w x 1; 1 i w x 2; 0 ok w x 1; 1 ok w x 2; 2 i r x nil; 2 ok r x 2;"
            + " 2 i r x nil; 2 ok r x 1|UVUU",
        // An indeterminate write need not be visible.
        "0 i w x 1; 0 info w x 1; 0 i r x nil; 0 ok r x nil|UUUU",
        // Once read, an indeterminate write has taken effect.
        "0 i w x 1; 0 info w x 1; 1 i r x nil; 1 ok r x 1; 1 i r x nil; 1 ok r x nil|UIUU",
        // A failed write never takes effect.
        "0 i w x 1; 0 fail w x 1; 0 i r x nil; 0 ok r x nil|UUUU",
      })
  void concurrentFailedAndUnobservedWritesImposeNoOrder(String events, String verdicts) {
    assertEquals(verdicts, letters(events, false));
  }

  private static String letters(String events, boolean perKey) {
    SessionGuarantees found =
        SessionGuarantees.of(HistoryText.of(events).operations(), key -> perKey ? key : "");
    return letter(found.readYourWrites())
        + letter(found.monotonicReads())
        + letter(found.monotonicWrites())
        + letter(found.writesFollowReads());
  }

  private static String letter(Verdict verdict) {
    return verdict.kind().name().substring(0, 1);
  }
}
