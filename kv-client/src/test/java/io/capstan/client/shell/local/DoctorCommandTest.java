package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.client.shell.admin.ClusterSurvey;
import io.capstan.diagnosis.Observations;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Node;
import io.capstan.v1.ShardStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class DoctorCommandTest {
  private FakeCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(1);
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).holds();
      cluster.node(node).reports(healthy().build());
    }
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aStoppedLocalNodeIsReportedWithItsSilence() {
    var members =
        GetClusterResponse.newBuilder()
            .addNodes(Node.newBuilder().setId("n1"))
            .addNodes(Node.newBuilder().setId("n3"));
    var status = healthy().setNodeId("n1").putSilentMillis("n3", 23_000).build();
    var survey =
        new ClusterSurvey.Result(
            new Observations(members.build(), List.of(status), 0), List.of(), List.of());
    assertEquals(
        Finding.fail(
            "n3",
            "is not running. The nodes that respond have not heard from it for 23 s.",
            "kv up"),
        ClusterFindings.of(survey, Map.of("n3", Finding.fail("n3", "is not running", "kv up")))
            .get(0));
  }

  @Test
  void unfinishedIndexesAndOmittedRowsAreReported() {
    var index = IndexStatus.newBuilder().setKeyspace("orders").setShards(2).setReadyShards(1);
    index.getDefinitionBuilder().setName("by-status").addFields("/status");
    assertEquals(List.of(Finding.Grade.NOTE), indexGrades(index));
    assertEquals(List.of(), indexGrades(index.clone().addSilentShards(1)));
    index.setReadyShards(2).setReady(true).setIndexedRows(5).setSkippedRows(5);
    assertEquals(List.of(), indexGrades(index));
    assertEquals(List.of(Finding.Grade.WARN), indexGrades(index.clone().setOversizedRows(1)));
    assertEquals(List.of(Finding.Grade.WARN), indexGrades(index.setIndexedRows(0)));
  }

  private static List<Finding.Grade> indexGrades(IndexStatus.Builder index) {
    var members = GetClusterResponse.newBuilder().addNodes(Node.newBuilder().setId("n1")).build();
    var observed = new Observations(members, List.of(healthy().setNodeId("n1").build()), 0);
    var survey = new ClusterSurvey.Result(observed, List.of(index.build()), List.of());
    return ClusterFindings.of(survey, Map.of()).stream()
        .filter(finding -> finding.check().equals("indexes"))
        .map(Finding::grade)
        .toList();
  }

  @Test
  void aHealthyRemoteClusterGetsOneLine() {
    assertEquals(
        "{\"findings\":[{\"check\":\"cluster\",\"result\":\"ok\",\"found\":\"all 3 nodes are ready\",\"advice\":\"\"}]}\n",
        doctor(0, "--json"));
  }

  @Test
  void failuresComeFirstAndDecideTheExitCode() {
    cluster.node(1).holds(HeldSnapshot.newBuilder().setId(1).setAgeMillis(3_600_000).build());
    cluster.node(2).reports(healthy().setDifferingReplicas(1).build());
    assertEquals(List.of("warn", "note", "ok"), results(doctor(0)));

    cluster.node(3).reports(healthy().setWritesRefusedForDisk(true).build());
    String output = doctor(5);
    assertEquals(List.of("fail", "warn", "note", "ok"), results(output));
    assertContains("its disk is too full.\n -> Enlarge the disk", output);
  }

  @Test
  void textFromANodeCannotControlTheTerminal() {
    var stopped = ShardStatus.newBuilder().setFailure("bad\u001b[2J");
    cluster.node(2).reports(healthy().setShards(0, stopped).build());
    String output = doctor(5);
    assertContains("has stopped: bad", output);
    assertFalse(output.contains("\u001b"), output);
  }

  @Test
  void aNodeThatHangsDoesNotHoldUpTheReport() {
    cluster.node(3).reportsStatusAfter(Duration.ofHours(1));
    assertContains("n3 fail Node n3 is not responding.", doctor(5, "--timeout", "3s"));
  }

  @Test
  void checksThatTheRoleForbidsAreSkippedAndTheOthersRun() {
    cluster.node(1).deniesAdministration();
    cluster.node(1).reports(healthy().setDifferingReplicas(1).build());
    String output = doctor(0);
    assertContains("Replicas on node n1 differed", output);
    assertContains("skipped Held snapshots, because your role does not permit it.", output);
    assertContains("skipped Hot keys and settings, because your role does not permit it.", output);
  }

  @Test
  void aClusterThatDoesNotAnswerFails() {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).doesNotDescribe();
    }
    assertContains("cluster fail no node answers", doctor(5, "--timeout", "200ms"));
  }

  private static GetNodeStatusResponse.Builder healthy() {
    return GetNodeStatusResponse.newBuilder()
        .setEpoch(1)
        .addShards(ShardStatus.newBuilder().setLeader("n1"));
  }

  private static List<String> results(String output) {
    return output
        .lines()
        .skip(1)
        .filter(line -> !line.startsWith(" "))
        .map(line -> line.split(" ", -1)[1])
        .toList();
  }

  private String doctor(int exit, String... options) {
    var terminal = CapturedTerminal.within(Map.of());
    List<String> line = new ArrayList<>(List.of("doctor", "--server", cluster.address("n1")));
    line.addAll(List.of(options));
    assertEquals(exit, terminal.kv(line.toArray(String[]::new)), terminal.out() + terminal.err());
    return terminal.out().replaceAll(" +", " ");
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), () -> part + " is not in:\n" + text);
  }
}
