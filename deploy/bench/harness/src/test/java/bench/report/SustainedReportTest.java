package bench.report;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class SustainedReportTest {
  @Test
  void oneIntervalWithALongCompactionLowersTheRatio() throws IOException {
    String report =
        markdown(
            line("strong", 1, 1000, 10, ""),
            line("strong", 2, 1000, 10, ""),
            line("strong", 3, 1000, 10, ""),
            line("eventual-majority", 1, 1000, 10, ""),
            line("eventual-majority", 2, 250, 40, ""),
            line("eventual-majority", 3, 1000, 10, ""));

    assertContains(
        report, "| put, sustained | 1 | 500 | 1,000 | **0.50** (intervals: 0.25-1.00) |");
  }

  @Test
  void rocksDbIsComparedByTheCpuTimeOfThreeReplicas() throws IOException {
    String[] lines = {
      line("strong", 1, 20_000, 10, ",\"server_cpu\":1.8"),
      line("rocksdb", 1, 100_000, 2, ",\"server_cpu\":1.5")
    };

    String report = markdown(lines);
    assertContains(
        report, "90.0 microseconds of server CPU per put, which is **2.00** times the 45.0");
    assertFalse(report.contains("| rocksdb | ratio |"), report);
    List<List<Summary>> runs = List.of(Report.summarize(List.of(lines)));
    assertContains(String.join("\n", Report.chart(runs, Pattern.compile("CPU"))), ">0.50<");
  }

  @Test
  void slowRemovalQualifiesTheRatioOfExpiry() throws IOException {
    String report =
        markdown(
            line("expiry-strong-before", 1, 1000, 8, ""),
            line("expiry-strong", 1, 700, 8, ",\"removed_s\":950"),
            line("expiry-eventual-before", 1, 1000, 8, ""),
            line("expiry-eventual", 1, 900, 16, ",\"removed_s\":500"));

    assertContains(
        report,
        "\nexpiry-strong removed 950 rows per second, **0.95** of the rate at which they expired.");
    assertContains(report, "**0.50** of the rate at which they expired, so its ratio understates");
  }

  @Test
  void onlyABacklogThatGrowsIsAWarning() throws IOException {
    String report =
        markdown(
            line("bursts", 1, 700, 120, ",\"early_backlog_s\":40,\"late_backlog_s\":45"),
            line("behind", 1, 700, 24, ",\"early_backlog_s\":3,\"late_backlog_s\":6"));

    assertContains(report, "\nIn bursts, expired rows waited up to about 40 s in the first");
    assertContains(report, "\nWarning: the backlog grew. In behind,");
  }

  @Test
  void workThatAnIntervalLeftUndoneIsAWarning() throws IOException {
    String report =
        markdown(
            line("strong", 1, 1000, 10, ",\"debt_bytes\":0,\"hints\":0,\"level_zero_files\":3"),
            line("strong", 2, 1000, 10, ",\"debt_bytes\":5,\"hints\":0,\"level_zero_files\":9"));

    assertContains(report, "Warning: strong still had compactions or hints pending after 1 of");
    assertContains(report, "Level-0 files of strong after each interval: 3, 9.");
  }

  @Test
  void theReportGivesEachWarmUpAndNamesThoseThatWereCutShort() throws IOException {
    String level = ",\"warm_up_s\":45,\"rising_s\":30,\"warm_up_capped\":false";
    String report =
        markdown(
            line("strong", 1, 1000, 1, level),
            line("strong", 2, 1000, 1, level),
            line(
                "strong-12",
                1,
                500,
                1,
                ",\"warm_up_s\":60,\"rising_s\":55,\"warm_up_capped\":true"));

    assertContains(report, ": strong 45 (30); strong-12 60 (55).");
    assertContains(report, "before the rate had leveled off: strong-12.");
  }

  private static void assertContains(String report, String expected) {
    assertTrue(report.contains(expected), report);
  }

  private static String markdown(String... lines) throws IOException {
    return String.join("\n", MarkdownReport.of(Report.summarize(List.of(lines))));
  }

  private static String line(String label, int round, int rate, int seconds, String more) {
    return ("{\"label\":\"%s\",\"round\":%d,\"mix\":\"put\",\"c\":1,\"dist\":\"uniform\","
            + "\"ops_s\":%d,\"secs\":%d,\"sustained\":true%s}")
        .formatted(label, round, rate, seconds, more);
  }
}
