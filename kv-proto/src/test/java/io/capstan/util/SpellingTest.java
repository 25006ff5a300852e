package io.capstan.util;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpellingTest {
  private static final List<String> KNOWN = List.of("port", "raft-port", "zone", "orders");

  @ParameterizedTest
  @CsvSource({"prot,port", "raftport,raft-port", "zones,zone", "order,orders", "port,port"})
  void aTypoSuggestsTheNearestWord(String typed, String meant) {
    assertEquals(Optional.of(meant), Spelling.nearest(typed, KNOWN));
  }

  @Test
  void aWordWithoutACloseMatchGetsNoSuggestion() {
    assertEquals(Optional.empty(), Spelling.nearest("replication-factor", KNOWN));
  }

  @Test
  void aHugeWordIsNotComparedWithShortOnes() {
    // The distance matrix would take 16 GB.
    assertEquals(
        Optional.empty(), Spelling.nearest("k".repeat(4_000_000), List.of("k".repeat(1000))));
  }

  @Test
  void tiesAreBrokenAlphabetically() {
    assertEquals(Optional.of("bat"), Spelling.nearest("xat", List.of("cat", "bat")));
  }

  @ParameterizedTest
  @CsvSource({"'','',0", "'',abc,3", "abc,abc,0", "abc,acb,1", "kitten,sitting,3", "ab,ba,1"})
  void theDistanceCountsEditsAndTranspositions(String a, String b, int expected) {
    assertEquals(expected, Spelling.distance(a, b));
    assertEquals(expected, Spelling.distance(b, a));
  }
}
