package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.runtime.Poll;
import io.capstan.transport.UnusedPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class LocalCommandsTest {
  @TempDir private Path directory;

  private final CapturedTerminal terminal = CapturedTerminal.piped();

  @Test
  void withoutAClusterStatusSaysHowToStartOne() {
    assertEquals(5, kv("status"));
    assertTrue(terminal.err().contains("kv up"), terminal.err());
  }

  @Test
  void statusShowsTheShardPolicyOnlyIfAChangeIsDue() throws IOException {
    String due = "due in about 600 s: rebalancing to 6 shards to use all nodes";
    try (FakeCluster cluster = FakeCluster.overTcp(1)) {
      for (String policy : List.of("no change is due", due)) {
        cluster.node(2).reportsShardPolicy(policy);
        assertEquals(0, kv("status", "--server", cluster.address("n1"), "--timeout", "30s"));
        assertEquals(
            policy.equals(due), terminal.out().contains("shard policy: " + policy), terminal.out());
      }
    }
  }

  @Test
  void statusOfAServerNeedsNoDirectory() throws IOException {
    try (FakeCluster cluster = FakeCluster.overTcp(1)) {
      assertEquals(
          0, kv("status", "--server", cluster.address("n1"), "--json", "--timeout", "30s"));
      assertTrue(
          terminal.out().contains(cluster.address("n3") + "\",\"up\":true,\"ready\":true"),
          terminal.out());
    }
    assertEquals(
        5, kv("status", "--server", "127.0.0.1:" + UnusedPorts.one(), "--timeout", "100ms"));
  }

  @Test
  void statusKeepsTheHeadingsThatScriptsSplit() {
    makeClusterOn(
        new LocalNode(
            "n1", LocalNode.HOST, UnusedPorts.one(), UnusedPorts.one(), UnusedPorts.one()));
    assertEquals(5, kv("status", "--timeout", "200ms"));
    assertEquals(
        "NODE ADDRESS PID LEADS APPLIED (SHARD:INDEX) LOG DISK FREE STATE",
        terminal.out().lines().findFirst().orElseThrow().replaceAll(" +", " "));
  }

  @Test
  void statusReportsTheConfiguredClusterId() {
    ClusterDirectory cluster =
        makeClusterOn(
            new LocalNode(
                "n1", LocalNode.HOST, UnusedPorts.one(), UnusedPorts.one(), UnusedPorts.one()));
    cluster.write(cluster.require().with(LocalCluster.HEAP, Map.of("cluster-id", "shop")));
    assertEquals(5, kv("status", "--json", "--timeout", "200ms"));
    assertTrue(terminal.out().startsWith("{\"cluster_id\":\"shop\","), terminal.out());
  }

  @Test
  void downSucceedsWithoutRunningNodes() {
    makeCluster(1, 7400);
    assertEquals(0, kv("down"));
    assertEquals("No node runs.\n", terminal.out());
  }

  @Test
  void upReportsAPortConflictWithItsOwnerAndARemedy() throws IOException {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = taken.getLocalPort();
      makeClusterOn(
          new LocalNode("n1", LocalNode.HOST, UnusedPorts.one(), port, UnusedPorts.one()));
      assertEquals(5, kv("up"));
      String message = terminal.err();
      assertTrue(message.contains("port " + port + " (raft port of n1) is taken"), message);
      assertTrue(message.contains("--base-port"), message);
      if (Files.exists(Path.of("/proc/net/tcp"))) {
        assertTrue(message.contains("process " + ProcessHandle.current().pid()), message);
      }
    }
  }

  @Test
  void aFailedStartReportsCustomSettingsAndTheyCanBeUnset() throws IOException {
    ClusterDirectory cluster =
        makeClusterOn(
            new LocalNode(
                "n1", LocalNode.HOST, UnusedPorts.one(), UnusedPorts.one(), UnusedPorts.one()));
    // The server is not on the class path, so it exits immediately, as for an invalid setting.
    assertEquals(5, kv("up", "--set", "typo=1"));
    String message = terminal.err();
    assertTrue(message.contains(cluster.file() + ": typo"), message);
    assertTrue(message.contains("kv up --dir " + directory + " --set KEY="), message);
    assertEquals(Map.of("typo", "1"), cluster.require().settings());

    assertEquals(5, kv("up", "--set", "typo="));
    assertEquals(Map.of(), cluster.require().settings());
  }

  @Test
  void thePidOfAnUnrelatedProcessIsIgnored() {
    ClusterDirectory cluster = makeCluster(1, 7400);
    LocalNode node = cluster.require().node("n1");
    NodeProcess.remember(cluster, node, ProcessHandle.current());
    assertTrue(NodeProcess.find(cluster, node).isEmpty());
    assertEquals(0, kv("down"));
    assertEquals("No node runs.\n", terminal.out());
  }

  @Test
  void downStopsTheProcessThatRunsTheNodesConfiguration() throws Exception {
    ClusterDirectory cluster = makeCluster(1, 7400);
    LocalNode node = cluster.require().node("n1");
    Process process =
        new ProcessBuilder(
                "sh", "-c", "read line", "--config", cluster.configuration(node).toString())
            .start();
    try {
      NodeProcess.remember(cluster, node, process.toHandle());
      assertTrue(NodeProcess.find(cluster, node).isPresent());
      Files.writeString(cluster.configuration(node), "");
      Path link = Files.createSymbolicLink(directory.resolve("link"), cluster.root());
      assertTrue(NodeProcess.find(new ClusterDirectory(link), node).isPresent());
      assertEquals(0, kv("down"));
      assertTrue(process.waitFor(60, TimeUnit.SECONDS));
      assertEquals("Stopped n1.\n", terminal.out());
      assertFalse(Files.exists(cluster.pidFile(node)));
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void aManuallyStartedNodeIsFoundByItsOpenFiles() throws Exception {
    ClusterDirectory cluster = makeCluster(1, 7400);
    LocalNode node = cluster.require().node("n1");
    Path lock = Files.createDirectories(cluster.data(node)).resolve("LOCK");
    Files.writeString(lock, "");
    Process process =
        new ProcessBuilder("sh", "-c", "read line").redirectError(lock.toFile()).start();
    try {
      Files.writeString(cluster.ownPidFile(node), process.pid() + "\n");
      Path link = Files.createSymbolicLink(directory.resolve("link"), cluster.root());
      assertTrue(NodeProcess.find(new ClusterDirectory(link), node).isPresent());
      // A process that has just started can be waiting for a disk.
      assertTrue(
          Poll.system()
              .until(
                  Duration.ofSeconds(30), () -> NodeProcess.hangs(process.toHandle()).isEmpty()));
      new ProcessBuilder("kill", "-STOP", Long.toString(process.pid())).start().waitFor();
      Poll.system()
          .until(
              Duration.ofSeconds(30), () -> ProcFs.threadStates(process.toHandle()).contains('T'));
      assertEquals(
          "its process is paused: kill -CONT " + process.pid(),
          NodeProcess.hangs(process.toHandle()).orElseThrow().text());
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void perNodeAndExplicitSettingsOverrideTheEnvironment() {
    Set<String> own =
        Set.of(
            "CAPSTAN_SEEDS",
            "CAPSTAN_NODE_ID",
            "CAPSTAN_PORT",
            "CAPSTAN_RAFT_PORT",
            "CAPSTAN_ADMIN_PORT");
    assertEquals(own, overruled(1, Map.of()));
    Set<String> more = new HashSet<>(own);
    more.addAll(List.of("CAPSTAN_DIRECTORY", "CAPSTAN_LOG_LEVEL"));
    assertEquals(more, overruled(2, Map.of("log-level", "debug")));
  }

  private static Set<String> overruled(int nodes, Map<String, String> settings) {
    return Launcher.overridingVariables(
        new LocalCluster(
            "id",
            Instant.EPOCH,
            LocalCluster.layOut(nodes, LocalNode.HOST, 7400),
            nodes,
            0,
            LocalCluster.HEAP,
            settings));
  }

  @Test
  void logsShowsTheLastLines() throws IOException {
    ClusterDirectory cluster = makeCluster(1, 7400);
    Path log = cluster.consoleLog(cluster.require().node("n1"));
    Files.createDirectories(log.getParent());
    Files.writeString(log, "one\ntwo\nthree\n");
    assertEquals(0, kv("logs", "n1", "-n", "2"));
    assertEquals("two\nthree\n", terminal.out());
  }

  @Test
  void logsForAnUnknownNodeListsTheValidNodes() {
    makeCluster(2, 7400);
    assertEquals(2, kv("logs", "n7"));
    assertTrue(terminal.err().contains("n1, n2"), terminal.err());
  }

  @Test
  void aTailFollowsAppendsAndTruncation() throws IOException {
    Path log = directory.resolve("log");
    Files.writeString(log, "before\n");
    var tail = new LogTail(log);
    Files.writeString(log, "before\nafter\n");
    tail.copyNew(terminal.terminal().out());
    Files.writeString(log, "new\n");
    tail.copyNew(terminal.terminal().out());
    assertEquals("after\nnew\n", terminal.out());
  }

  @Test
  void theServerRunsDetachedWithTheGivenHeap() {
    var server =
        new ServerCommand(
            Path.of("/java"), 25, "kv.jar", 2, List.of("-XX:AOTCache=kv.jsa"), List.of("setsid"));
    List<String> line = server.line(Path.of("/kv/n1/capstan.properties"), "2g");
    assertEquals(List.of("setsid", "/java", "-Xms2g", "-Xmx2g"), line.subList(0, 4));
    assertTrue(line.contains("-XX:+UseSerialGC"));
    assertTrue(line.containsAll(List.of("-XX:NewRatio=9", "-XX:MaxTenuringThreshold=1")));
    assertFalse(line.stream().anyMatch(option -> option.startsWith("-XX:Tier4")));
    assertTrue(line.contains("-XX:AOTCache=kv.jsa"));
    assertTrue(line.contains("--sun-misc-unsafe-memory-access=allow"));
    assertEquals(
        List.of("-cp", "kv.jar", "io.capstan.server.Main", "--config", "/kv/n1/capstan.properties"),
        line.subList(line.size() - 5, line.size()));
  }

  @Test
  void jvmOptionsDependOnTheJavaVersionAndCpuCount() {
    var server = new ServerCommand(Path.of("/java"), 17, "kv.jar", 8, List.of(), List.of());
    List<String> line = server.line(Path.of("/kv/n1/capstan.properties"), "128m");
    assertEquals("/java", line.get(0));
    assertEquals("-Xms128m", line.get(1));
    assertFalse(line.contains("-XX:+UseSerialGC"));
    assertFalse(line.contains("--sun-misc-unsafe-memory-access=allow"));
  }

  @Test
  void doctorGradesDiskSpaceByWhatIsFree() {
    assertEquals(Finding.Grade.FAIL, MachineChecks.gradeDiskSpace(5.9).grade());
    assertEquals(Finding.Grade.WARN, MachineChecks.gradeDiskSpace(6).grade());
    assertEquals(Finding.Grade.OK, MachineChecks.gradeDiskSpace(15).grade());
  }

  @Test
  void doctorGradesTheLimitOfOpenFiles() throws IOException {
    assertEquals(Finding.Grade.FAIL, openFiles(256));
    assertEquals(Finding.Grade.WARN, openFiles(1024));
    assertEquals(Finding.Grade.OK, openFiles(4096));
    assertEquals(Finding.Grade.OK, openFiles(-1));
    assertEquals(Finding.Grade.WARN, MachineChecks.gradeOpenFiles(OptionalLong.empty()).grade());
  }

  @Test
  void doctorFailsADirectoryThatIsAFile() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    assertEquals(Finding.Grade.FAIL, MachineChecks.directory(file).grade());
    assertEquals(Finding.Grade.OK, MachineChecks.directory(directory.resolve("new/x")).grade());
  }

  @Test
  void doctorFailsATakenPortOfAStoppedNode() throws IOException {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      makeClusterOn(new LocalNode("n1", LocalNode.HOST, taken.getLocalPort(), 1, 2));
      assertEquals(5, kv("doctor"));
      assertTrue(terminal.out().contains("client port of n1"), terminal.out());
    }
  }

  private Finding.Grade openFiles(long soft) {
    return MachineChecks.gradeOpenFiles(OptionalLong.of(soft)).grade();
  }

  private ClusterDirectory makeCluster(int nodes, int basePort) {
    return makeClusterOn(
        LocalCluster.layOut(nodes, LocalNode.HOST, basePort).toArray(LocalNode[]::new));
  }

  private ClusterDirectory makeClusterOn(LocalNode... nodes) {
    var cluster = new ClusterDirectory(directory);
    cluster.write(
        new LocalCluster(
            "test", Instant.EPOCH, List.of(nodes), nodes.length, 0, LocalCluster.HEAP, Map.of()));
    return cluster;
  }

  private int kv(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--dir", directory.toString()));
    return terminal.kv(all.toArray(String[]::new));
  }

  @Test
  void hugePagesAreRequestedOnlyOnLinux() {
    assertTrue(SharedCpuOptions.switches("Linux").contains("-XX:+UseTransparentHugePages"));
    assertFalse(SharedCpuOptions.switches("Mac OS X").contains("-XX:+UseTransparentHugePages"));
  }
}
