package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CapturedTerminal;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.util.SettingsFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterFileTest {
  private static final LocalCluster CLUSTER =
      new LocalCluster(
          "0123456789abcdef0123456789abcdef",
          Instant.parse("2026-01-02T03:04:05Z"),
          LocalCluster.layOut(3, LocalNode.HOST, 7400),
          3,
          2,
          "768m",
          Map.of("log-level", "debug", "odd key", "a=b\\c # ü"));

  private static final ClusterRequest DEFAULTS =
      new ClusterRequest(null, null, null, null, null, Map.of());

  @TempDir private Path directory;

  @Test
  void theClusterFileRoundTrips() {
    assertEquals(CLUSTER, ClusterFile.read(ClusterFile.write(CLUSTER), "the file"));
  }

  @Test
  void theClusterOfAParentDirectoryIsFound() {
    var below = new ClusterDirectory(directory.resolve("src/main/.cluster"));
    assertEquals(Optional.empty(), below.above());
    var above = new ClusterDirectory(directory.resolve(".cluster"));
    above.write(CLUSTER);
    assertEquals(Optional.of(above), below.above());
    assertEquals(Optional.empty(), above.above());
  }

  @Test
  void addedNodesJoinThroughTheInitialNodes() {
    LocalCluster more = CLUSTER.withNodes(4);
    assertEquals(more, ClusterFile.read(ClusterFile.write(more), "the file"));

    Map<String, String> first = NodeSettings.of(more, more.node("n3"), directory, false);
    Map<String, String> later = NodeSettings.of(more, more.node("n4"), directory, false);
    assertEquals(
        "n1=127.0.0.1:7400,n2=127.0.0.1:7401,n3=127.0.0.1:7402", first.get("initial-nodes"));
    assertEquals("127.0.0.1:7400,127.0.0.1:7401,127.0.0.1:7402", later.get("join"));
    assertFalse(first.containsKey("join") || later.containsKey("initial-nodes"));
  }

  @Test
  void thePlaygroundIsOnByDefaultAndCanBeDisabled() {
    Map<String, String> usual = NodeSettings.of(CLUSTER, CLUSTER.node("n1"), directory, false);
    assertEquals("true", usual.get("playground"));
    assertEquals("true", usual.get("http-api"));
    assertEquals(
        "n1=127.0.0.1:7600,n2=127.0.0.1:7601,n3=127.0.0.1:7602", usual.get("playground-nodes"));
    LocalCluster without = CLUSTER.with("768m", Map.of("playground", "false"));
    assertEquals(
        "false", NodeSettings.of(without, without.node("n1"), directory, false).get("playground"));
    assertEquals(
        "false", NodeSettings.of(without, without.node("n1"), directory, false).get("http-api"));
  }

  @Test
  void anIpv6NodeAddressRoundTrips() {
    var node = new LocalNode("n1", "::1", 7400, 7500, 7600);
    assertEquals("[::1]:7400", node.address());
    assertEquals(node, LocalNode.parse("n1", node.endpoints()));
  }

  @Test
  void serializationIsDeterministic() {
    String text = ClusterFile.write(CLUSTER);
    assertEquals(text, ClusterFile.write(ClusterFile.read(text, "the file")));
    assertTrue(text.contains("node.n2=127.0.0.1\\:7401\\:7501\\:7601\n"), text);
  }

  @Test
  void aMissingClusterIdIsReportedWithTheFileName() {
    String text = ClusterFile.write(CLUSTER).replace("cluster.id", "cluster.name");
    var refused = assertThrows(CommandFailed.class, () -> ClusterFile.read(text, "DIR/file"));
    assertEquals("DIR/file cannot be read: 'cluster.id' is missing", refused.getMessage());
  }

  @Test
  void nodesGetConsecutivePorts() {
    assertEquals(
        List.of(
            new LocalNode("n1", LocalNode.HOST, 9000, 9100, 9200),
            new LocalNode("n2", LocalNode.HOST, 9001, 9101, 9201)),
        LocalCluster.layOut(2, LocalNode.HOST, 9000));
  }

  @Test
  void portsAndNodeCountsOutOfRangeAreRefused() {
    assertThrows(CommandFailed.class, () -> LocalCluster.layOut(3, LocalNode.HOST, 80));
    assertThrows(CommandFailed.class, () -> LocalCluster.layOut(3, LocalNode.HOST, 65_400));
    assertThrows(CommandFailed.class, () -> LocalCluster.layOut(0, LocalNode.HOST, 7400));
    assertThrows(CommandFailed.class, () -> LocalCluster.layOut(101, LocalNode.HOST, 7400));
  }

  @Test
  void aNewClusterHasThreeNodesAndAnIdThatServersAccept() {
    LocalCluster made = DEFAULTS.in(new ClusterDirectory(directory));
    assertEquals(3, made.nodes().size());
    assertTrue(made.id().matches("[a-z0-9-]{1,32}"), made.id());
  }

  @Test
  void anExistingClusterStaysAsItIs() {
    assertEquals(CLUSTER, DEFAULTS.in(existing()));
  }

  @Test
  void newSettingsReplaceThoseOfTheSameKey() {
    var request =
        new ClusterRequest(null, null, null, null, "1g", Map.of("log-level", "warn", "x", "y"));
    LocalCluster amended = request.in(existing());
    assertEquals("1g", amended.heap());
    assertEquals(
        Map.of("log-level", "warn", "odd key", "a=b\\c # ü", "x", "y"), amended.settings());
  }

  @Test
  void anExistingClusterGetsMoreNodesAndNeverFewer() {
    var more = new ClusterRequest(5, null, null, null, null, Map.of());
    assertEquals(CLUSTER.withNodes(5), more.in(existing()));

    var fewer = new ClusterRequest(2, null, null, null, null, Map.of());
    var refused = assertThrows(CommandFailed.class, () -> fewer.in(existing()));
    assertTrue(String.valueOf(refused.getMessage()).contains("--nodes 2"), refused::toString);
    assertEquals(Exit.USAGE, refused.exit());
  }

  @Test
  void aMalformedOrTooSmallHeapIsRefused() {
    for (String heap : List.of("lots", "768", "100m", "0g", "-1g")) {
      var request = new ClusterRequest(null, null, null, null, heap, Map.of());
      assertThrows(CommandFailed.class, () -> request.in(existing()), heap);
    }
  }

  @Test
  void theDirectoryOptionOverridesKvHomeAndTheDefault() {
    var home = CapturedTerminal.within(Map.of("KV_HOME", "/from/environment")).terminal();
    var bare = CapturedTerminal.piped().terminal();
    assertEquals(directory, ClusterDirectory.choose(directory, home).root());
    assertEquals(Path.of("/from/environment"), ClusterDirectory.choose(null, home).root());
    assertEquals(Path.of(".kv").toAbsolutePath(), ClusterDirectory.choose(null, bare).root());
  }

  @Test
  void nodeSettingsIncludeIdentityPeersAndUserSettings() {
    Map<String, String> settings =
        NodeSettings.of(CLUSTER, CLUSTER.node("n2"), Path.of("/kv/n2"), false);
    assertEquals("n2", settings.get("node-id"));
    assertEquals("/kv/n2/data", settings.get("directory"));
    assertEquals("127.0.0.1", settings.get("listen"));
    assertEquals("7401", settings.get("port"));
    assertEquals("7501", settings.get("raft-port"));
    assertEquals("7601", settings.get("admin-port"));
    assertEquals("2", settings.get("strong-shards"));
    assertEquals(
        "n1=127.0.0.1:7400,n2=127.0.0.1:7401,n3=127.0.0.1:7402", settings.get("initial-nodes"));
    assertEquals("debug", settings.get("log-level"));
  }

  @Test
  void aHeapIsStoredInTheSyntaxOfTheJvm() {
    var request = new ClusterRequest(null, null, null, null, "1.5 GB", Map.of());
    assertEquals("1536m", request.in(existing()).heap());
  }

  @Test
  void aFileThatWasEditedByHandIsRead() throws IOException {
    String text =
        ClusterFile.write(CLUSTER)
            .replace("768m", "'768m' # enough")
            .replace("log-level", "LOG_LEVEL");
    ClusterDirectory edited = existing();
    Files.writeString(edited.file(), text.replace("\n", "\r\n"), StandardCharsets.UTF_16);
    assertEquals(CLUSTER, edited.require());
  }

  @Test
  void nodesReadGeneratedPathsExactlyAndTheUsersValuesAsTyped() {
    LocalCluster cluster = CLUSTER.with("1g", Map.of("cluster-id", "'prod' # a\\b"));
    Path home = Path.of("/a # b ; c\\d");
    String file =
        NodeSettings.file(cluster, NodeSettings.of(cluster, cluster.node("n1"), home, false));
    List<SettingsFile.Entry> entries = SettingsFile.parse(file);
    assertEquals(home + "/data", entries.get(1).text().value());
    assertEquals("'prod' # a\\b", entries.get(2).text().literal());
    assertEquals("prod", entries.get(2).text().value());
    assertEquals("prod", cluster.clusterId());
  }

  @Test
  void quotesAndATildeDoNotSelectAnotherDirectory() {
    var terminal =
        CapturedTerminal.within(Map.of("KV_HOME", "'~/kv'", "HOME", "/home/a")).terminal();
    assertEquals(Path.of("/home/a/kv"), ClusterDirectory.choose(null, terminal).root());
  }

  private ClusterDirectory existing() {
    var existing = new ClusterDirectory(directory);
    existing.write(CLUSTER);
    return existing;
  }
}
