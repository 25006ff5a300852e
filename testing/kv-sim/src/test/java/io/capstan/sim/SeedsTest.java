package io.capstan.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SeedsTest {
  private static Optional<Long> multipleOf17(long seed) {
    return Optional.of(seed).filter(each -> each % 17 == 0);
  }

  @Test
  void aStoredSeedThatStillFindsItsBugIsTheOnlyOneToRun() {
    List<Long> tried = new ArrayList<>();

    long found =
        Seeds.find(
            "a bug",
            51,
            100,
            seed -> {
              tried.add(seed);
              return multipleOf17(seed);
            });

    assertEquals(51, found);
    assertEquals(List.of(51L), tried);
  }

  @Test
  void aSearchThatEndsAtTheRightSeedFindsIt() {
    assertEquals(17, Seeds.find("the example of SeedsTest", 50, 17, SeedsTest::multipleOf17));
  }

  @Test
  void aBugThatNoSeedFindsFailsTheTest() {
    assertThrows(AssertionError.class, () -> Seeds.find("a bug", 50, 16, SeedsTest::multipleOf17));
  }

  @Test
  void aViolationFailsTheSeriesAndSaysHowToRepeatIt() {
    AssertionError failure =
        assertThrows(
            AssertionError.class,
            () ->
                Seeds.runWithoutViolations(
                    LongStream.rangeClosed(30, 40),
                    SeedsTest::multipleOf17,
                    found -> found.map(seed -> "a lost write")));

    String expected =
        "seed 34 (repeat it with -Dcapstan.simulation.offset=33 -Dcapstan.simulation.seeds=1):"
            + " a lost write";
    assertTrue(String.valueOf(failure.getMessage()).contains(expected), failure::toString);
  }
}
