package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Shard;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadinessTest {
  private static final List<LocalNode> ONE = LocalCluster.layOut(1, LocalNode.HOST, 7400);

  private final FakeAdmin node = new FakeAdmin();

  @BeforeEach
  void isReady() {
    node.answer(status(true, ""));
    node.answer(cluster("n1", "n2"));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aReadyNodeThatKnowsEveryLeaderPasses() {
    assertEquals(List.of(), missing());
  }

  @Test
  void aNodeThatDoesNotAnswerIsStarting() {
    node.stop();
    assertEquals(List.of("n1: does not answer yet"), missing());
  }

  @Test
  void aNodeThatIsNotReadySaysWhy() {
    node.answer(status(false, "waiting for its metadata"));
    assertEquals(List.of("n1: waiting for its metadata"), missing());
  }

  @Test
  void aShardWithoutALeaderIsNamed() {
    node.answer(cluster("n1", ""));
    assertEquals(List.of("n1: knows no leader of shard 1 yet"), missing());
  }

  @Test
  void aNodeNeedNotKnowTheLeadersOfShardsThatItDoesNotHold() {
    node.answer(
        cluster("n1", "").toBuilder()
            .setShards(1, Shard.newBuilder().setId(1).addReplicas("n2"))
            .build());
    assertEquals(List.of(), missing());
  }

  @Test
  void aClusterWithoutShardsDoesNotServe() {
    node.answer(cluster());
    assertEquals(List.of("n1: knows no shards yet"), missing());
  }

  private List<String> missing() {
    return new Readiness(new NodeProbe(node.channels(), NodeProbe.DEFAULT_TIMEOUT))
        .missing(ONE, GetNodeStatusRequest.getDefaultInstance());
  }

  private static GetNodeStatusResponse status(boolean ready, String because) {
    return GetNodeStatusResponse.newBuilder().setReady(ready).setNotReadyBecause(because).build();
  }

  private static GetClusterResponse cluster(String... leaders) {
    var cluster = GetClusterResponse.newBuilder().setAnsweredBy("n1");
    for (int i = 0; i < leaders.length; i++) {
      cluster.addShards(Shard.newBuilder().setId(i).addReplicas("n1").setLeader(leaders[i]));
    }
    return cluster.build();
  }
}
