package io.capstan.jepsen.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.history.Operation;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the checker on handwritten histories. */
class MonotonicReadsTest {
  /** Parses consecutive reads, each written as process, completion type, key and value. */
  private static List<Operation> reads(String text) {
    return HistoryText.of(
            Arrays.stream(text.split("; ", -1))
                .map(read -> read.split(" ", -1))
                .map(w ->
                    "%s i read %s nil; %s %s read %s %s"
                        .formatted(w[0], w[2], w[0], w[1], w[2], w[3]))
                .collect(Collectors.joining("; ")))
        .operations();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0 ok x [1]; 0 ok x [2,1]; 0 ok x [1,2]|VALID",
        "0 ok x [1,2]; 0 ok x [1]|INVALID",
        "0 ok x [1]; 0 ok x [2]|INVALID",
        "0 ok x [1]; 0 ok x []|INVALID",
        "0 ok x [1]; 0 ok x nil|INVALID",
        "0 ok x [1]; 0 fail x nil; 0 ok x [1]|VALID",
        "0 ok x [1]; 0 fail x nil; 0 ok x nil|INVALID",
        "0 ok x [1]; 1 ok x nil; 0 ok y nil; 0 ok x [1]|VALID",
        "0 ok x nil; 0 ok x [1]|UNKNOWN",
      })
  void elementsMustNotDisappearWithinASession(String history, Verdict.Kind expected) {
    assertEquals(expected, MonotonicReads.ofSets(reads(history)).kind());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0 ok x 3; 0 ok x 3; 0 ok x 10|VALID",
        "0 ok x 3; 0 ok x 10; 0 ok x 9|INVALID",
        "0 ok x 3; 0 ok x nil|INVALID",
        "0 ok x 3; 0 fail x nil; 0 ok x 3|VALID",
        "0 ok x 3; 1 ok x 1; 0 ok y 1; 0 ok x 3|VALID",
        "0 ok x nil; 0 ok x 3|UNKNOWN",
      })
  void countsMustNotDecreaseWithinASession(String history, Verdict.Kind expected) {
    assertEquals(expected, MonotonicReads.ofCounters(reads(history)).kind());
  }

  @Test
  void aViolationNamesBothReadsAndWhatWasLost() {
    assertEquals(
        "2 of 2 reads after own reads are wrong; first: process 0 read key x without 2, 3 at event 3, although it had seen 2 at event 1 and nothing was removed",
        MonotonicReads.ofSets(reads("0 ok x [1,2,3]; 0 ok x [1]; 0 ok x [1]")).reason());
    assertEquals(
        "1 of 1 reads after own reads are wrong; first: process 0 read key x as empty at event 3, although it had seen 1 at event 1 and nothing was removed",
        MonotonicReads.ofSets(reads("0 ok x [1]; 0 ok x nil")).reason());
    assertEquals(
        "2 of 2 reads after own reads are wrong; first: process 0 read key x as 5 at event 3, although it had seen 7 at event 1 and nothing was subtracted",
        MonotonicReads.ofCounters(reads("0 ok x 7; 0 ok x 5; 0 ok x 6")).reason());
  }
}
