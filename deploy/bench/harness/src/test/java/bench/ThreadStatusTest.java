package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ThreadStatusTest {
  @ParameterizedTest
  @CsvSource({"D (disk sleep), true", "R (running), true", "S (sleeping), false"})
  void onlyASleepingThreadIsIdle(String state, boolean busy) {
    var thread =
        new ThreadStatus(
            "7",
            "Name:\trocksdb:low\nState:\t"
                + state
                + "\nvoluntary_ctxt_switches:\t12\nnonvoluntary_ctxt_switches:\t3\n");

    assertEquals(busy, thread.isBusy());
    assertEquals(12, thread.voluntarySwitches());
  }

  @Test
  void anExitedThreadIsNotCounted() {
    var thread = new ThreadStatus("7", "");

    assertFalse(thread.isBusy());
    assertEquals(0, thread.voluntarySwitches());
  }
}
