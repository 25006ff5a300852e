package io.capstan.client.shell.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.v1.EffectiveSetting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code kv admin setting}, in a cluster whose node n3 starts out with an earlier release. */
final class SettingCommandTest {
  private FakeCluster cluster;
  private CapturedTerminal terminal = CapturedTerminal.within(Map.of());

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(3);
    upgrade(1);
    upgrade(2);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void upgrade(int node) {
    cluster
        .node(node)
        .hasSettings(
            setting("log-level", "info", "default").setLive(true).build(),
            setting("port", "740" + node, "flag").build(),
            setting("users", "false", "default").build());
  }

  private static EffectiveSetting.Builder setting(String name, String value, String source) {
    return EffectiveSetting.newBuilder().setName(name).setValue(value).setSource(source);
  }

  @Test
  void anOverrideOnSomeNodesIsListedAsADifference() {
    upgrade(3);

    assertEquals(
        "n2, n3: log-level is debug for 10m00s, and then info again\n",
        kv(0, "log-level=debug --for 10m --node n3,n2"));
    assertEquals(
        """
        SETTING VALUE SOURCE NODES NOTE
        log-level info default n1 DIFFERS; live
        log-level debug override n2,n3 DIFFERS; info again in 10m00s
        port (per node) flag n1,n2,n3
        """,
        kv(0, ""));
    assertEquals(
        "n1: log-level is info, and had no override\nn2, n3: log-level is info again\n",
        kv(0, "--reset log-level"));
    assertEquals("SETTING VALUE SOURCE NODES NOTE\nport (per node) flag n1,n2,n3\n", kv(0, ""));
  }

  @Test
  void aNameOrAllShowsEachNodesValue() {
    assertContains("port 7401 flag n1\nport 7402 flag n2\n", kv(0, "port --node n1,n2"));
    assertContains("users false default n1\n", kv(0, "--all --node n1"));
    assertEquals(
        "{\"name\":\"port\",\"node\":\"n2\",\"value\":\"7402\",\"source\":\"flag\",\"live\":false,\"differs\":false}\n",
        kv(0, "port --node n2 --json"));
  }

  @Test
  void aNodeOfAnEarlierReleaseMakesTheResultIncomplete() {
    assertContains("n1, n2: log-level is debug", kv(5, "log-level=debug"));
    assertContains("n3: the node runs an earlier release", terminal.err());
    assertContains("the override was not confirmed by n3", terminal.err());

    assertContains("log-level debug override n1,n2", kv(5, ""));
    assertContains("the list lacks the settings of n3", terminal.err());
    assertEquals("", kv(5, "log-level --node n3"));
  }

  @ParameterizedTest
  @CsvSource({
    "log-levle, did you mean log-level?",
    "port=1, needs a restart",
    "'log-level=debug --node n1,n9', no member has the id",
    "log-level=debug --for 25h, maximum of 24h",
    "log-level --for 1m, applies only to a new value",
    "--reset log-level=info, without a value",
    "log-level=debug --all, mutually exclusive"
  })
  void aMistakeChangesNothing(String words, String message) {
    assertEquals("", kv(2, words));
    assertContains(message, terminal.err());
    assertContains("log-level info default n1 live", kv(0, "log-level --node n1"));
  }

  /** Returns the output with single spaces between its columns. */
  private String kv(int exit, String words) {
    terminal = CapturedTerminal.within(Map.of());
    List<String> line = new ArrayList<>(List.of(("admin setting " + words).strip().split(" ")));
    line.addAll(List.of("--server", cluster.address("n1")));
    assertEquals(exit, terminal.kv(line.toArray(String[]::new)), terminal.out() + terminal.err());
    return terminal.out().replaceAll(" +", " ");
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), () -> part + " is not in:\n" + text);
  }
}
