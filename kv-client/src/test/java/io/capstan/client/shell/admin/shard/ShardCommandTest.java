package io.capstan.client.shell.admin.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CapturedTerminal;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.Mode;
import io.capstan.v1.SetLeaderRegionsRequest;
import io.capstan.v1.SetLeaderRegionsResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardPolicyState;
import io.capstan.v1.ShardPolicyState.Activation;
import io.capstan.v1.ShardPolicyState.EarlierClients;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The shard commands, against a scripted node whose only plan is to split shard 0 in half. */
@Timeout(60)
final class ShardCommandTest {
  private static final Shard WHOLE = Shard.newBuilder().setSlices(256).addReplicas("n1").build();
  private static final List<Shard> HALVES =
      List.of(
          WHOLE.toBuilder().setSlices(128).build(),
          WHOLE.toBuilder().setId(4).setFirstSlice(128).setSlices(128).build());
  private static final Migration MIGRATION =
      Migration.newBuilder().setId(7).setTarget(4).setSlices(SliceRanges.between(128, 256)).build();

  private final List<ChangeShardsRequest> started = new CopyOnWriteArrayList<>();
  private volatile GetClusterResponse cluster;
  private volatile boolean completes = true;
  private volatile boolean timesOut;
  private Server server;
  private CapturedTerminal terminal = CapturedTerminal.piped();

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new ScriptedNode())
            .build()
            .start();
    var view =
        GetClusterResponse.newBuilder()
            .setClusterId("demo")
            .setClusterIncarnation(1)
            .setEpoch(1)
            .setSlices(256)
            .setReplication(1)
            .setAnsweredBy("n1")
            .addShards(WHOLE);
    view.addNodesBuilder().setId("n1").setAddress("127.0.0.1:" + server.getPort());
    view.addKeyspacesBuilder().setName("carts").setMode(Mode.MODE_STRONG).setHashTags(true);
    cluster = view.build();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  @Test
  void aPlanStatesItsSizeAndConsequencesAndStartsNothing() {
    kv(0, "split 0 --plan", "About 400 B", "only within a shard", "add --pin", "kv backup");
    kv(0, "rebalance --plan --json", "\"slices\":128,\"bytes\":400");
    assertEquals(List.of(), started);
  }

  @Test
  void aSplitStartsWithItsPins() {
    kv(0, "split 0 --pin carts", "done");
    assertEquals(List.of("carts"), started.get(0).getPinList());
  }

  @Test
  void aPlanThatTimesOutHasNoUnknownOutcome() {
    timesOut = true;
    kv(5, "split 0", "nothing was changed");
  }

  @Test
  void aChangeThatWasCanceledIsNotDone() {
    completes = false;
    kv(3, "split 0", "canceled");
  }

  @Test
  void theListShowsUsageAndTheProgressOfAMigration() {
    cluster =
        cluster.toBuilder()
            .addCurrentShards(WHOLE)
            .addCurrentShards(WHOLE.toBuilder().setId(4).setSlices(0))
            .addMigrations(MIGRATION)
            .build();
    kv(
        0,
        "list",
        "4      none",
        "to shard 4: copying, 50 B sent; the last attempt failed: no leader");
    kv(
        0,
        "list --json",
        "\"live_bytes\":900,\"pinned_bytes\":100,\"requests_per_second\":32",
        "\"copied_bytes\":50");
    kv(0, "cancel --no-wait", "canceling: slices 128-255");
    assertTrue(started.get(0).getCancel());
  }

  @Test
  void zeroArgumentsAndClustersOfEarlierReleasesAreRefused() {
    kv(2, "split 0 --at 0", "--at");
    kv(2, "rebalance --shards 0", "--shards");
    cluster = cluster.toBuilder().clearReplication().build();
    kv(3, "merge 0 1", "earlier release");
  }

  @Test
  void thePolicyIsShownAndOnlyTheGivenPartsAreChanged() {
    kv(0, "policy", "policy:           off", "assumed", "no change is due");
    kv(0, "policy --json", "{\"policy\":\"off\",\"earlier_clients\":\"assumed\"");
    kv(2, "policy maybe", "maybe");
    kv(0, "policy on", "refuse release 2's kv backup create");
    kv(0, "policy --earlier-clients ignored", "refuse release 2's kv backup create");
    assertEquals(
        List.of(
            ShardPolicyState.newBuilder().setActivation(Activation.ACTIVATION_ON).build(),
            ShardPolicyState.newBuilder()
                .setEarlierClients(EarlierClients.EARLIER_CLIENTS_IGNORED)
                .build()),
        started.stream().map(ChangeShardsRequest::getPolicy).toList());
  }

  @Test
  void theLeaderPreferenceIsSetShownAndCleared() {
    cluster =
        cluster.toBuilder().setNodes(0, cluster.getNodes(0).toBuilder().setRegion("eu")).build();
    admin(0, "leaders eu,us", "preferred regions: eu, us", "no replica in region us");
    admin(0, "leaders", "preferred regions: eu, us", "metadata", "shard 0");
    admin(
        0,
        "leaders --json",
        "\"leader_regions\":[\"eu\",\"us\"]",
        "\"leader\":\"n1\",\"region\":\"eu\"");
    admin(2, "leaders eu --clear", "not both");
    admin(0, "leaders --clear", "preferred regions: none");
    assertEquals(List.of(), cluster.getLeaderRegionsList());
  }

  private void kv(int exit, String words, String... expected) {
    admin(exit, "shard " + words, expected);
  }

  private void admin(int exit, String words, String... expected) {
    int code =
        terminal.kv("admin %s --server 127.0.0.1:%d".formatted(words, server.getPort()).split(" "));
    String output = terminal.out() + terminal.err();
    assertEquals(exit, code, output);
    for (String part : expected) {
      assertTrue(output.contains(part), () -> part + " is not in:\n" + output);
    }
    terminal = CapturedTerminal.piped();
  }

  private static <T> void respond(StreamObserver<T> observer, T response) {
    observer.onNext(response);
    observer.onCompleted();
  }

  private final class ScriptedNode extends AdminGrpc.AdminImplBase {
    @Override
    public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> response) {
      respond(response, cluster);
    }

    @Override
    public void getNodeStatus(
        GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> response) {
      var status = GetNodeStatusResponse.newBuilder().setShardPolicyStatus("no change is due");
      var shard = status.addShardsBuilder().setLeader("n1");
      shard.getUsageBuilder().setLiveBytes(900).setPinnedBytes(100).setRequestRate(32);
      shard.getMigrationBuilder().setId(7).setCopiedBytes(50).setFailure("no leader");
      respond(response, status.build());
    }

    @Override
    public void setLeaderRegions(
        SetLeaderRegionsRequest request, StreamObserver<SetLeaderRegionsResponse> response) {
      cluster =
          cluster.toBuilder()
              .setEpoch(cluster.getEpoch() + 1)
              .clearLeaderRegions()
              .addAllLeaderRegions(request.getRegionsList())
              .build();
      respond(response, SetLeaderRegionsResponse.getDefaultInstance());
    }

    @Override
    public void changeShards(
        ChangeShardsRequest request, StreamObserver<ChangeShardsResponse> response) {
      if (timesOut) {
        response.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
        return;
      }
      var plan = ChangeShardsResponse.newBuilder().addMigrations(MIGRATION).addAllShards(HALVES);
      if (!request.getPlanOnly()) {
        started.add(request);
        cluster =
            cluster.toBuilder()
                .setEpoch(2)
                .clearCurrentShards()
                .addAllCurrentShards(completes ? HALVES : List.of(WHOLE))
                .build();
        plan.setEpoch(2);
      }
      respond(response, plan.build());
    }
  }
}
