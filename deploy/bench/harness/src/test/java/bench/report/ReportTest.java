package bench.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import bench.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ReportTest {
  @Test
  void commitsAreComparedByMediansAndRoundByRound() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(
                commit("baseline", 1, 1000),
                commit("candidate", 1, 1500),
                commit("baseline", 2, 4000), // The candidate failed in this round.
                commit("baseline", 3, 2000),
                commit("candidate", 3, 4500)));

    assertHasLine(
        "| put | 1 | 2,000 (1,000-4,000) | 3,000 (1,500-4,500) | **1.50** | 1.50-2.25 | 0.89 |",
        summaries);
    List<String> json = JsonReport.of(summaries);
    assertEquals("500.0", Json.read(json.get(0)).get("server_cpu_us_op"));
    Map<String, String> ratio = Json.read(json.get(2));
    assertEquals("1.5", ratio.get("ratio"));
    assertEquals("2.25", ratio.get("ratio_max"));
  }

  @Test
  void pairedIntervalsShowTenPercentDespiteDriftAndOutliers() throws IOException {
    int[] percents = {50, 108, 109, 110, 110, 110, 110, 111, 112, 300};
    List<String> lines = new ArrayList<>();
    for (int round = 1; round <= percents.length; round++) {
      lines.add(commit("baseline", round, 100 * round));
      lines.add(commit("candidate", round, percents[round - 1] * round));
    }

    String report = String.join("\n", MarkdownReport.of(Report.summarize(lines)));
    assertTrue(report.contains("**1.10** (95%: 1.08-1.12)"), report);
  }

  @Test
  void capstanIsComparedOnlyWithPeersThatGiveTheSameGuarantee() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(
                line("strong", 3000, ",\"p99_us\":7000,\"errors\":2"),
                line("rheakv", 2000, ""),
                line("etcd", 0, ""),
                line("ignite", 10, ",\"value\":1000"),
                line("valkey", 9000, ",\"other_cpu\":0.5")));

    assertHasLine("| work | in flight | strong | rheakv | ratio | etcd | ratio |", summaries);
    assertHasLine(
        "| put | 1 | 3,000 (7 ms), 2 failed | 2,000 | **1.50** | 0 | none served |", summaries);
    assertHasLine("| put | 1 | valkey | 1 | 9,000 |  |  |  |  |", summaries);
    assertHasLine("Warning: other work used over 0.25 cores in 1 of the runs.", summaries);
  }

  @Test
  void onlyTheCandidateIsComparedWithPeers() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(
                commit("baseline", 1, 1000),
                commit("candidate", 1, 3000),
                line("rheakv", 2000, "")));

    assertEquals(2, Comparison.among(summaries).size());
    assertHasLine("| put | 1 | 3,000 | 2,000 | **1.50** |", summaries);
    assertHasLine("| put | 1 | 1,000 | 3,000 | **3.00** | 3.00-3.00 | 0.33 |", summaries);
  }

  @Test
  void eachRateIsASeparateCase() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(
                line("session", 999, ",\"rate\":1000"), line("session", 1500, ",\"rate\":2000")));

    assertHasLine("| put, at 2,000/s | 1 | session | 1 | 1,500 |  |  |  |  |", summaries);
  }

  @Test
  void aFixedRateIsComparedByCpuAndWakeUps() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(fixedRate("baseline", 0.8, 9000), fixedRate("candidate", 0.2, 3000)));

    String row = "| put, at 300/s | 1 | strong, candidate | ";
    assertHasLine(row + "server CPU, cores | 1 | 0.200 | 0.800 | **0.25** |", summaries);
    assertHasLine(row + "wake-ups per op | 1 | 10.00 | 30.00 | **0.33** |", summaries);
    assertEquals("0.333", Json.read(JsonReport.of(summaries).get(2)).get("wakeups_op_ratio"));
  }

  @Test
  void anIdleClusterHasCostsButNoThroughput() throws IOException {
    List<Summary> summaries =
        Report.summarize(List.of(idle("baseline", 0.5), idle("candidate", 0.05)));

    assertEquals(
        List.of(
            "| idle |  | strong-16, candidate | server CPU, cores | 1 | 0.050 | 0.500 | **0.10** |"),
        MarkdownReport.of(summaries).stream().filter(row -> row.startsWith("| idle")).toList());
    assertEquals("0.1", Json.read(JsonReport.of(summaries).get(2)).get("server_cores_ratio"));
  }

  @Test
  void shardsAreComparedWithOneShardAndDistanceWithTheRoundTrip() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(
                line("strong", 1000, ""),
                line("strong-12", 800, ""),
                line("strong-20ms", 30, ",\"p50_us\":30750,\"rtt_us\":20500")));

    assertEquals(1, Comparison.among(summaries).size());
    assertHasLine("| put | 1 | 800 | 1,000 | **0.80** |", summaries);
    assertHasLine("| put | 1 | strong-20ms | p50 / round trip | 1 | 1.50 |", summaries);
    assertEquals("1.5", Json.read(JsonReport.of(summaries).get(2)).get("p50_rtts"));
  }

  @Test
  void failoverIsTheMedianAndRangeOfAllKills() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(
                kill("baseline", 400, 0),
                kill("candidate", 900, 2),
                kill("candidate", 100, 0),
                kill("candidate", 200, 0)));

    assertHasLine(
        "| kill |  | failover, candidate | failover, ms | 3 | 200 (100-900), 2 failed"
            + " | 400 | **0.50** |",
        summaries);
    List<String> json = JsonReport.of(summaries);
    assertEquals("900.0", Json.read(json.get(1)).get("failover_ms_max"));
    assertEquals("0.5", Json.read(json.get(2)).get("failover_ms_ratio"));
  }

  @Test
  void aPeerWithDefaultOptionsIsComparedWithCapstanAndWithItself() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(
                line("strong", 3000, ""),
                line("rheakv", 2000, ""),
                line("rheakv-defaults", 1000, "")));

    assertHasLine("| put | 1 | 3,000 | 2,000 | **1.50** | 1,000 | **3.00** |", summaries);
    assertHasLine("| put | 1 | 2,000 | 1,000 | **2.00** |", summaries);
  }

  @Test
  void aSearchIsComparedOnlyWithAnotherSearch() throws IOException {
    String search = ",\"p99_limit_ms\":50";
    List<Summary> summaries =
        Report.summarize(
            List.of(
                line("strong", 900, ""), line("strong", 400, search), line("etcd", 200, search)));

    assertHasLine(
        "| put, highest rate with p99 under 50 ms | 1 | 400 | 200 | **2.00** |", summaries);
  }

  @Test
  void theChartComparesWithinEachFileAndDrawsLossesAsLargeAsGains() throws IOException {
    List<List<Summary>> runs =
        List.of(
            Report.summarize(List.of(line("strong", 200, ""), line("rheakv", 100, ""))),
            Report.summarize(
                List.of(line("strong", 30, ""), line("etcd", 60, ""), line("ignite", 1, ""))));

    assertEquals(
        List.of("ahead 145", "behind 145"),
        Pattern.compile("class='(ahead|behind)'.*width='(\\d+)'")
            .matcher(String.join("\n", Report.chart(runs, Pattern.compile("RheaKV|etcd"))))
            .results()
            .map(bar -> bar.group(1) + " " + bar.group(2))
            .toList());
    assertThrows(
        IllegalArgumentException.class, () -> Report.chart(runs, Pattern.compile("Valkey")));
  }

  @Test
  void inputThatIsNotAMeasurementIsRejected() {
    for (String line : List.of("text", "[]", "{\"label\":\"strong\"}", "{\"label\":")) {
      assertThrows(IOException.class, () -> Report.summarize(List.of(line)), line);
    }
  }

  private static void assertHasLine(String expected, List<Summary> summaries) {
    List<String> report = MarkdownReport.of(summaries);
    assertTrue(report.contains(expected), String.join("\n", report));
  }

  private static String fixedRate(String side, double cores, int wakeUps) {
    return line(
        "strong",
        300,
        ",\"rate\":300,\"side\":\"%s\",\"server_cpu\":%s,\"wakeups_s\":%s"
            .formatted(side, cores, wakeUps));
  }

  private static String idle(String side, double cores) {
    return line("strong-16", 0, ",\"side\":\"" + side + "\",\"server_cpu\":" + cores)
        .replace("put", "idle");
  }

  private static String kill(String side, int millis, int errors) {
    return Json.write(
        Map.of(
            "label",
            "failover",
            "mix",
            "kill",
            "side",
            side,
            "failover_ms",
            millis,
            "errors",
            errors));
  }

  private static String commit(String side, int round, int rate) {
    return line("strong", rate, ",\"server_cpu\":1,\"side\":\"" + side + "\",\"round\":" + round);
  }

  private static String line(String label, int rate, String more) {
    return "{\"label\":\"%s\",\"mix\":\"put\",\"c\":1,\"dist\":\"uniform\",\"ops_s\":%d%s}"
        .formatted(label, rate, more);
  }
}
