package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.node.Seams;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands that follow the loss of a region, with n1 to n3 in eu, and n4 in us. */
@Tag("slow")
class RegionRecoveryTest {
  private final List<TestNode> nodes = new ArrayList<>();

  @TempDir Path directory;

  @BeforeEach
  void form() throws IOException {
    for (int i = 1; i <= 4; i++) {
      nodes.add(new TestNode(directory.resolve("n" + i)));
    }
    for (int i = 1; i <= 4; i++) {
      launch(i);
    }
    nodes.forEach(TestNode::awaitReady);
    kv(1, 0, "admin shard list --wait"); // A metadata voter moves to us.
  }

  @AfterEach
  void stop() {
    nodes.forEach(TestNode::close);
  }

  @Test
  void aDeadRegionIsRetiredAndRemoved() {
    assertContains(
        "metadata yes except eu/default except eu", kv(1, 0, "admin replication --plan"));
    assertContains("critical_regions", kv(1, 0, "admin replication eu=2, us=1 --plan --json"));
    assertContains("drain it", kv(1, 2, "admin node region n4 eu"));
    nodes.get(3).stop();

    String server = " --server " + nodes.get(0).address;
    assertContains("kv admin replication" + server + " us=0", kv(1, 2, "admin node remove n4"));
    assertContains("nothing was changed", kv(1, 2, "admin replication us=0"));
    assertContains(
        "kv admin node remove" + server + " n4", kv(1, 0, "admin replication us=0 --yes"));
    assertContains("metadata n4", kv(1, 0, "admin node remove n4"));

    kv(1, 0, "put cart rope -k eventual --quorum each-majority --session none");
  }

  @Test
  void aNodeRecoveredOfflineServesLocalQuorums() throws IOException {
    kv(4, 0, "put cart rope -k eventual --region us --quorum local-majority --session none");
    nodes.forEach(TestNode::stop);

    Bank.kv(0, "admin", "recover", nodes.get(3).directory.toString(), "--unsafe", "--yes");
    launch(4);
    nodes.get(3).awaitReady();

    assertContains(
        "rope",
        kv(4, 0, "get cart -k eventual --region us --quorum local-majority --session none"));
    kv(4, 0, "put cart sail -k eventual --region us --quorum local-majority --session none");
    kv(4, 0, "put order paid --session none");
  }

  private void launch(int number) throws IOException {
    nodes
        .get(number - 1)
        .launch(
            Seams.system(),
            "--node-id=n" + number,
            "--region=" + (number == 4 ? "us" : "eu"),
            "--timeout-drain=0",
            "--raft-first-election-timeout-min=300ms",
            "--raft-first-election-timeout-max=600ms",
            IntStream.range(0, 4)
                .mapToObj(i -> "n" + (i + 1) + "=" + nodes.get(i).address)
                .collect(Collectors.joining(",", "--initial-nodes=", "")));
  }

  private String kv(int node, int exit, String command) {
    return Bank.kv(
        exit, (command + " --timeout 1m --server " + nodes.get(node - 1).address).split(" ", -1));
  }

  private static void assertContains(String expected, String output) {
    assertTrue(output.replaceAll(" +", " ").contains(expected), output);
  }
}
