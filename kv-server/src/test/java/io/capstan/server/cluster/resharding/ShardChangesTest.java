package io.capstan.server.cluster.resharding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AdminGrpc.AdminBlockingStub;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.RaiseVersionsRequest;
import io.capstan.v1.ShardPolicyState.EarlierClients;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The ChangeShards RPC on a whole node. */
@Timeout(120)
class ShardChangesTest {
  private static final String SERIES = "capstan_shard_live_bytes{shard=\"1\"}";

  @Test
  void aPlanChangesNothingAndAMergeEndsTheShardsMetrics(@TempDir Path directory)
      throws IOException {
    try (TestNode node = new TestNode(directory)) {
      node.start();
      AdminBlockingStub admin = node.admin();
      ChangeShardsRequest split = Clusters.split(0, 0);

      var plan = admin.changeShards(split.toBuilder().setPlanOnly(true).build());
      assertEquals(1, plan.getMigrationsCount());
      assertEquals(0, cluster(admin).getCurrentShardsCount());

      change(admin, split.toBuilder().addPin("strong").build());
      assertTrue(node.page("/metrics").body().contains(SERIES));
      var raise = RaiseVersionsRequest.newBuilder().setKeyspace("strong").addShards(1).setAbove(9);
      assertRefused("knows only the initial shards", () -> admin.raiseVersions(raise.build()));
      assertEquals(
          List.of(1), admin.raiseVersions(raise.setKnowsSplits(true).build()).getShardsList());

      change(admin, Clusters.merge(0, 1));
      assertFalse(node.page("/metrics").body().contains(SERIES));
    }
  }

  @Test
  void anEarlierClientIsRememberedAcrossARestart(@TempDir Path directory) throws IOException {
    try (TestNode node = new TestNode(directory)) {
      var running = node.start();
      AdminBlockingStub admin = node.admin();
      assertEquals(
          EarlierClients.EARLIER_CLIENTS_NONE, cluster(admin).getShardPolicy().getEarlierClients());
      var unused = admin.getCluster(GetClusterRequest.getDefaultInstance());
      awaitSuspension(admin);
      running.close();
      node.start();
      awaitSuspension(node.admin());
    }
  }

  private static void awaitSuspension(AdminBlockingStub admin) {
    Await.untilPollingSlowly(
        "the policy is suspended",
        () ->
            admin
                .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
                .getShardPolicyStatus()
                .contains("a client of release 1 or 2 connected"));
  }

  private static void change(AdminBlockingStub admin, ChangeShardsRequest request) {
    assertEquals(1, admin.changeShards(request).getMigrationsCount());
    Await.untilPollingSlowly(
        "the migration has finished", () -> cluster(admin).getMigrationsCount() == 0);
  }

  private static GetClusterResponse cluster(AdminBlockingStub admin) {
    return admin.getCluster(GetClusterRequest.newBuilder().setKnowsSplits(true).build());
  }

  private static void assertRefused(String message, Runnable call) {
    String actual = assertThrows(StatusRuntimeException.class, call::run).toString();
    assertTrue(actual.contains(message), actual);
  }
}
