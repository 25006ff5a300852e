package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;

class WrkTest {
  @Test
  void theNodesRatesAddUpAndTheWorstLatencyCounts() {
    Wrk.Result first = Wrk.Result.parse("Requests/sec: 100.50\nresult\t100.5\t7.25\t0\n");
    Wrk.Result second = Wrk.Result.parse("result\t200\t3\t0\n");

    assertEquals(new Wrk.Result(300.5, 7.25), first.plus(second));
  }

  @Test
  void aRunWithAFailureOrWithoutAnswersHasNoRate() {
    for (String output : List.of("result\t100\t7\t1\n", "result\t0\t0\t0\n", "unable to connect")) {
      assertThrows(IllegalStateException.class, () -> Wrk.Result.parse(output), output);
    }
  }
}
