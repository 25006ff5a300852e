package io.capstan.client.shell.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CapturedTerminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlanCommandTest {
  private static final String MEASURED =
      """
      {"seconds":10.0,"operations":90000,"operations_per_second":9000,
       "latency_millis":{"mean":7.0,"p50":6.5,"p95":12.0,"p99":20.0,"max":80.0},"failures":{},
       "timeline":[{"operations_per_second":18000},{"operations_per_second":0}]}
      """;

  @TempDir private Path directory;

  private final CapturedTerminal terminal = CapturedTerminal.piped();

  @Test
  void eachRegionHasItsOwnReplicas() {
    assertEquals(0, terminal.kv("plan", "ring", "--nodes=6", "--regions=2", "--add=1"));
    assertEquals(0, terminal.kv("plan", "scale", "--from=6", "--regions=2", "--nodes=12"));

    assertTrue(terminal.out().contains("192 of 1,536 replicas move"), terminal.out());
    assertTrue(terminal.out().contains("12 x 128"), terminal.out());
  }

  @Test
  void twoNodesSplitTheDataOfOneInHalf() {
    assertEquals(
        0, terminal.kv("plan", "scale", "--from=1", "--nodes=2,2", "--replicas=1", "--json"));
    List<String> lines = terminal.out().lines().toList();
    assertTrue(
        lines.get(1).contains("\"strong_moved_percent\":50.0,\"eventual_moved_percent\":50.0"),
        terminal.out());
    assertTrue(
        lines.get(2).contains("\"strong_moved_percent\":0.0,\"eventual_moved_percent\":0.0"),
        terminal.out());
  }

  @Test
  void aThousandNodesReachTheLimitsOfShardsAndSlices() {
    assertEquals(0, terminal.kv("plan", "scale"));
    assertTrue(
        terminal
            .out()
            .lines()
            .anyMatch(line -> line.matches("1000 +64 +64 x 1 +192 x 1 .* 768 x 1 .*")),
        terminal.out());
    assertTrue(terminal.out().contains("Beyond 192 nodes, additional nodes hold no STRONG data"));
  }

  @Test
  void aClusterWithoutNodesIsRefused() {
    assertEquals(2, terminal.kv("plan", "scale", "--nodes", "10,0"));
  }

  @Test
  void aFourthNodeTakesAQuarter() {
    assertEquals(0, terminal.kv("plan", "ring", "--add", "1"));
    assertEquals(
        """
                NODES  REPLICAS PER NODE  LEAST  MOST
        before  3      256.0              256    256
        after   4      192.0              192    192

        192 of 768 replicas move (25.00 %). An even placement needs at least 192 moves.
        """,
        terminal.out());
  }

  @Test
  void aRemovedNodesReplicasMoveToTheOthers() {
    assertEquals(0, terminal.kv("plan", "ring", "--nodes", "4", "--remove", "1", "--json"));
    assertTrue(
        terminal
            .out()
            .contains("\"after\":{\"nodes\":3,\"mean\":256.0,\"least\":256,\"most\":256}"),
        terminal.out());
  }

  @Test
  void removingAllNodesIsRefused() {
    assertEquals(2, terminal.kv("plan", "ring", "--nodes", "3", "--remove", "3"));
    assertTrue(terminal.err().contains("--remove 3 is not between 0 and 2"), terminal.err());
  }

  @Test
  void aMeasurementIsScaled() throws IOException {
    int exit =
        terminal.kv(
            "plan", "capacity", "--rate", "100000", "--p99", "50ms", "--measured", file(MEASURED));
    assertEquals(0, exit, terminal.err());
    assertEquals(
        """
        NODES  NEEDED FOR
        56     100,000 requests/s at 60 % of each node's capacity of 3,000
        35     the same load with one node down and the others at full capacity
        3      a node for each replica
        56     required

        700 requests are in flight on average: 100,000 per second, 7.0 ms each.

        A ROW IS REACHABLE             AVAILABILITY  DOWNTIME PER YEAR
        by a majority of its replicas  99.9997 %     94.6 s
        on any replica                 99.9999999 %  0.0316 s
        """,
        terminal.out());
  }

  @Test
  void aPlanAccountsForReplicasAndSerialDependencies() {
    String[] question = {"plan", "capacity", "--rate", "10", "--node-rate", "1000", "--json"};
    assertEquals(0, terminal.kv(question));
    assertTrue(terminal.out().startsWith("{\"nodes\":3,"), terminal.out());
    var series = CapturedTerminal.piped();
    series.kv("plan", "capacity", "--rate", "10", "--node-rate", "9", "--in-series", "99,98");
    assertTrue(series.out().contains("97.02 %"), series.out());
  }

  @Test
  void aMeasurementThatMissesTheTargetIsRefused() throws IOException {
    int exit =
        terminal.kv(
            "plan", "capacity", "--rate", "10", "--p99", "10ms", "--measured", file(MEASURED));
    assertEquals(2, exit);
    assertTrue(
        terminal.err().contains("p99 of 20.0 ms exceeds the target of 10 ms"), terminal.err());
  }

  @Test
  void anInvalidMeasurementFileIsRefused() throws IOException {
    assertRefused("a,b\n1,2\n", "is not JSON");
    assertRefused("{\"rate\":5}", "has no operations_per_second");
    assertRefused("", "has no operations_per_second");
  }

  private void assertRefused(String content, String why) throws IOException {
    var each = CapturedTerminal.piped();
    assertEquals(2, each.kv("plan", "capacity", "--rate", "1", "--measured", file(content)));
    assertTrue(each.err().contains(why), each.err());
  }

  private String file(String content) throws IOException {
    return Files.writeString(directory.resolve("bench.json"), content).toString();
  }
}
