package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.diagnosis.Diagnosis;
import io.capstan.diagnosis.LatencyRow;
import io.capstan.diagnosis.Observations;
import io.capstan.diagnosis.Problem;
import io.capstan.diagnosis.Timeline;
import io.capstan.runtime.Clocks;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ClusterEvent;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the samples and events of running nodes. */
@Tag("slow")
class MonitoringTest {
  @TempDir private Path directory;

  @Test
  void theSurvivorsReportTheFailureOfALeader() throws IOException {
    try (ThreeNodes nodes = ThreeNodes.serving(directory)) {
      var put = Put.newBuilder().setKey(ByteString.copyFromUtf8("k"));
      var header = TestNode.HEADER.toBuilder().clearNoForwarding(); // n1 may be a follower
      var unused =
          nodes.node(1).data().put(PutRequest.newBuilder().setHeader(header).setPut(put).build());
      assertEquals(
          List.of("put"),
          LatencyRow.of(statuses(nodes)).stream().map(LatencyRow::operation).distinct().toList());
      Await.untilPollingSlowly(
          "n1 has a sample with both peers",
          () ->
              statuses(nodes).get(0).getResourcesList().stream()
                  .anyMatch(each -> each.getRoundTripMicrosCount() == 2));
      assertEquals(List.of(), failures(nodes));

      String leader = statuses(nodes).get(0).getShards(0).getLeader();
      int number = Integer.parseInt(leader.substring(1));
      long stoppedMillis = Clocks.system().millis();
      nodes.stop(number);
      awaitEvent(nodes, stoppedMillis, "became the leader of");
      awaitEvent(nodes, 0, "Node " + leader + " was last heard from by");
      Await.untilPollingSlowly(
          "the diagnosis knows how long the node has been silent",
          () -> failures(nodes).get(0).contains("have not heard from it for"));
      assertTrue(failures(nodes).get(0).startsWith("Node " + leader + " is not responding."));

      long startedMillis = Clocks.system().millis();
      nodes.start(number);
      awaitEvent(nodes, startedMillis, "Node " + leader + " started.");
      awaitEvent(nodes, startedMillis, "Node " + leader + " responded again to");
    }
  }

  private static void awaitEvent(ThreeNodes nodes, long sinceMillis, String part) {
    Await.untilPollingSlowly(
        "the timeline says: " + part,
        () ->
            Timeline.of(statuses(nodes)).stream()
                .filter(event -> event.getTimeMillis() >= sinceMillis)
                .map(ClusterEvent::getText)
                .anyMatch(text -> text.contains(part)));
  }

  /** Returns the critical problems. The others depend on the load of the machine. */
  private static List<String> failures(ThreeNodes nodes) {
    TestNode any = nodes.node(nodes.running().iterator().next());
    var cluster = any.admin().getCluster(GetClusterRequest.getDefaultInstance());
    return Diagnosis.of(new Observations(cluster, statuses(nodes), Clocks.system().millis()))
        .problems()
        .stream()
        .filter(problem -> problem.severity() == Problem.Severity.CRITICAL)
        .map(Problem::text)
        .toList();
  }

  private static List<GetNodeStatusResponse> statuses(ThreeNodes nodes) {
    var request = Observations.REQUEST.toBuilder().setLatencies(true).build();
    return nodes.running().stream()
        .sorted()
        .map(number -> nodes.node(number).admin().getNodeStatus(request))
        .toList();
  }
}
