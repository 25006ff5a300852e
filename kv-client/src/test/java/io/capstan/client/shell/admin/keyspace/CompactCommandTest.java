package io.capstan.client.shell.admin.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.v1.KeyspaceSpace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Compaction and keyspace sizes in a cluster whose node n2 runs an earlier release. */
final class CompactCommandTest {
  private FakeCluster cluster;
  private CapturedTerminal terminal;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(3);
    kv(0, "keyspace create orders");
    KeyspaceSpace space =
        KeyspaceSpace.newBuilder()
            .setKeyspace("orders")
            .setLiveBytes(100)
            .setReclaimableBytes(20)
            .build();
    cluster.node(1).space(space);
    cluster.node(3).space(space);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void kv(int exit, String words) {
    terminal = CapturedTerminal.within(Map.of());
    List<String> line = new ArrayList<>(List.of(words.split(" ")));
    line.addAll(List.of("--server", cluster.address("n1")));
    assertEquals(exit, terminal.kv(line.toArray(String[]::new)), terminal.out() + terminal.err());
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), () -> part + " is not in:\n" + text);
  }

  @Test
  void showsProgressAndTheResult() {
    kv(0, "admin compact orders --node n1");
    assertContains("n1: compacting 120 B", terminal.err());
    assertEquals("n1: 120 B before, 100 B after\n", terminal.out());
  }

  @Test
  void aNodeOfAnEarlierReleaseIsReportedAndTheOthersAreCompacted() {
    kv(5, "admin compact --json");
    assertContains(
        "{\"node\":\"n2\",\"failure\":\"the node runs an earlier release", terminal.out());
    assertContains("{\"node\":\"n3\",\"bytes_before\":120,\"bytes_after\":100}", terminal.out());
  }

  @Test
  void unknownNamesAreRefused() {
    kv(3, "admin compact order");
    assertContains("did you mean \"orders\"", terminal.err());
    kv(2, "admin compact --node n9");
    assertContains("no member has the id", terminal.err());
  }

  @Test
  void sizesAreSummedOverTheNodesThatReportThem() {
    kv(0, "keyspace describe orders --json");
    assertContains("\"live_bytes\":200,\"reclaimable_bytes\":40", terminal.out());
    assertContains("from n2 are missing", terminal.err());
    assertContains("earlier release", terminal.err());
    kv(0, "keyspace list --space");
    assertContains("RECLAIMABLE", terminal.out());
    assertContains("<1 MB", terminal.out());
    kv(0, "keyspace list");
    assertFalse(terminal.out().contains("RECLAIMABLE"));
  }
}
