package io.capstan.jepsen.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.shell.local.RegionLayout;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoresTest {
  @ParameterizedTest
  @CsvSource({
    "register, false, 2",
    "transactions, false, 2",
    "register, true, 3",
    "transactions, true, 5",
    "ranges, true, 5",
  })
  void theTimeoutAllowsForTheRoundTripsBetweenRegions(
      String workload, boolean regional, int seconds) {
    Plan plan =
        new Plan(
            "capstan",
            "proxy",
            workload,
            List.of("strong"),
            /* nodes= */ 3,
            /* processes= */ 5,
            /* ratePerLane= */ 10,
            Duration.ofSeconds(10),
            /* seed= */ 1,
            List.of(),
            regional ? Optional.of(RegionLayout.parse("eu,us,ap")) : Optional.empty());
    assertEquals(Duration.ofSeconds(seconds), Stores.defaultTimeout(plan));
  }
}
