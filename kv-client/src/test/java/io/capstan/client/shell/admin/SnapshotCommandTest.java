package io.capstan.client.shell.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.v1.HeldSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code kv admin snapshot}, in a cluster whose node n2 starts out with an earlier release. */
final class SnapshotCommandTest {
  private static final String ID = "ff00000000000001";

  private FakeCluster cluster;
  private CapturedTerminal terminal = CapturedTerminal.within(Map.of());

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(3);
    HeldSnapshot held =
        HeldSnapshot.newBuilder()
            .setId(0xff00000000000001L)
            .addKeyspaces("orders")
            .setOwner("report")
            .setAgeMillis(61_000)
            .setLeftMillis(3_660_000)
            .build();
    cluster.node(1).holds(held);
    cluster.node(3).holds(held);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void theNodesPartsAreListedAsOneSnapshot() {
    cluster.node(2).holds();
    kv(0, "list");
    assertContains(ID + " orders report 1m01s 1h01m n1,n3", terminal.out().replaceAll(" +", " "));
    kv(0, "list --json");
    assertContains("\"left_millis\":3660000,\"nodes\":[\"n1\",\"n3\"]}", terminal.out());
  }

  @Test
  void onlyAHeldSnapshotCanBeReleased() {
    cluster.node(2).holds();
    kv(0, "release " + ID);
    assertEquals("released " + ID + " on n1, n3\n", terminal.out());
    kv(3, "release " + ID);
    assertContains("is not held on any node", terminal.err());
    kv(2, "release orders");
    assertContains("16 hexadecimal digits", terminal.err());
  }

  @Test
  void aNodeThatCannotAnswerMakesTheResultIncomplete() {
    kv(5, "list");
    assertContains(ID, terminal.out());
    assertContains("n2: the node runs an earlier release", terminal.err());
    kv(5, "release " + ID);
    assertContains("on n1, n3", terminal.out());
    assertContains("may still be held on n2", terminal.err());
  }

  private void kv(int exit, String words) {
    terminal = CapturedTerminal.within(Map.of());
    List<String> line = new ArrayList<>(List.of(("admin snapshot " + words).split(" ")));
    line.addAll(List.of("--server", cluster.address("n1")));
    assertEquals(exit, terminal.kv(line.toArray(String[]::new)), terminal.out() + terminal.err());
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), () -> part + " is not in:\n" + text);
  }
}
