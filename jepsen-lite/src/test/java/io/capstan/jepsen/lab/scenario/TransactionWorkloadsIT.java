package io.capstan.jepsen.lab.scenario;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.report.TextReport;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The control for {@link BrokenLabs#TRANSACTIONS}: the same contention, on correct servers. */
@Tag("slow")
@Tag("consistency")
class TransactionWorkloadsIT {
  @ParameterizedTest
  @CsvSource({"transactions, 10", "ranges, 15"})
  void contendedTransactionsAreValid(String workload, int clients, @TempDir Path directory)
      throws IOException {
    Plan plan =
        LabRuns.plan(
            workload, List.of("strong"), List.of(), 3, clients, 1_000, Duration.ofSeconds(30), 1);
    RunResult result =
        LabRuns.runCold(
            plan,
            List.of(),
            new Sufficiency(1_500, 0, 1),
            new LabContext(directory, System.out::println));
    TextReport.print(result, System.out, false);
    assertTrue(result.verdict().isValid(), result.verdict().reason());
  }
}
