package io.capstan.jepsen.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OwnWritesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ok|0|[2,1]|VALID",
        "ok|0|[2]|INVALID",
        "ok|0|nil|INVALID",
        "ok|1|nil|UNKNOWN",
        "fail|0|nil|UNKNOWN"
      })
  void aSessionMustSeeItsAcknowledgedElements(
      String outcome, int reader, String read, Verdict.Kind expected) {
    String text =
        "0 i add x 1; 0 %s add x nil; %d i read x nil; %d ok read x %s"
            .formatted(outcome, reader, reader, read);

    assertEquals(expected, OwnWrites.ofSets(HistoryText.of(text).operations()).kind());
  }

  @ParameterizedTest
  @CsvSource({"7, VALID", "9, VALID", "6, INVALID", "nil, INVALID"})
  void aSessionMustSeeItsIncrementsOnTopOfItsLastRead(String read, Verdict.Kind expected) {
    String text =
        "0 i read x nil; 0 ok read x 5; 0 i increment x 2; 0 ok increment x nil; 0 i read x nil; 0 ok read x "
            + read;

    assertEquals(expected, OwnWrites.ofCounters(HistoryText.of(text).operations()).kind());
  }
}
