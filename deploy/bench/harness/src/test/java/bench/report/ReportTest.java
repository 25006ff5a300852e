package bench.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import bench.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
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
  void eachRateIsACaseOfItsOwn() throws IOException {
    List<Summary> summaries =
        Report.summarize(
            List.of(
                line("session", 999, ",\"rate\":1000"), line("session", 1500, ",\"rate\":2000")));

    assertHasLine("| put, at 2,000/s | 1 | session | 1 | 1,500 |  |  |  |  |", summaries);
  }

  @Test
  void aFileOfSomethingElseIsRejected() {
    for (String line : List.of("text", "[]", "{\"label\":\"strong\"}", "{\"label\":")) {
      assertThrows(IOException.class, () -> Report.summarize(List.of(line)), line);
    }
  }

  private static void assertHasLine(String expected, List<Summary> summaries) {
    List<String> report = MarkdownReport.of(summaries);
    assertTrue(report.contains(expected), String.join("\n", report));
  }

  private static String commit(String side, int round, int rate) {
    return line("strong", rate, ",\"server_cpu\":1,\"side\":\"" + side + "\",\"round\":" + round);
  }

  private static String line(String label, int rate, String more) {
    return "{\"label\":\"%s\",\"mix\":\"put\",\"c\":1,\"dist\":\"uniform\",\"ops_s\":%d%s}"
        .formatted(label, rate, more);
  }
}
