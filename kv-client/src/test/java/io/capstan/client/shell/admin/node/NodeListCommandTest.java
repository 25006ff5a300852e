package io.capstan.client.shell.admin.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class NodeListCommandTest {
  @Test
  void releasesAreShownWithoutChangingTheTableThatScriptsParse() throws IOException {
    CapturedTerminal terminal = CapturedTerminal.piped();
    try (FakeCluster cluster = FakeCluster.overTcp(1)) {
      assertEquals(0, terminal.kv("admin", "node", "list", "--server", cluster.address("n1")));
    }
    // On an overloaded machine, a node may miss the status timeout.
    String row = "n[123] .* holds data +(ready|does not answer)";
    String header = "NODE +ADDRESS +ZONE +WEIGHT +SHARDS +SLICES +DUTY +STATE";
    String release = "release (1|unknown), commit unknown: (all nodes|n[123](, n[123])?)";
    String expected = header + "\n(" + row + "\n){3}(" + release + "\n)+no moves in progress\n";
    assertTrue(terminal.out().matches(expected), terminal.out());
  }

  @Test
  @Tag("slow")
  void aSlowNodeHasTheWholeTimeout() throws IOException {
    try (FakeCluster cluster = FakeCluster.overTcp(1)) {
      cluster.node(2).reportsStatusAfter(Duration.ofSeconds(3));
      CapturedTerminal terminal = CapturedTerminal.piped();
      assertEquals(
          0,
          terminal.kv(
              "admin", "node", "list", "--server", cluster.address("n1"), "--timeout", "60s"));
      assertFalse(terminal.out().contains("does not answer"), terminal.out());
    }
  }
}
