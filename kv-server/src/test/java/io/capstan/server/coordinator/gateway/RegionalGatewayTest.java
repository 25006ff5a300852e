package io.capstan.server.coordinator.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.security.Caller;
import io.capstan.server.strong.shard.LeaderCache;
import io.capstan.server.testing.Await;
import io.capstan.server.transport.Forwarder;
import io.capstan.v1.Get;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Put;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Scan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Routing at the node eu0, which has no replicas. Those are on ap1, us1 and eu1. */
class RegionalGatewayTest implements LocalOperations, Forwarder {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final Operation GET =
      Operation.newBuilder().setGet(Get.newBuilder().setKey(KEY)).build();
  private static final Operation PUT =
      Operation.newBuilder().setPut(Put.newBuilder().setKey(KEY)).build();
  private static final Duration TIMEOUT = Duration.ofSeconds(4);

  private final OperationHeader.Builder header = OperationHeader.newBuilder().setKeyspace("strong");
  private final LeaderCache leaders = new LeaderCache(shard -> "");
  private final List<String> visited = new ArrayList<>();
  private final Set<String> suspected = new HashSet<>();
  private boolean followerRefuses;
  private int format = Feature.LATEST_FORMAT;

  @BeforeEach
  void leadFromAp() {
    leaders.confirm(0, "ap1");
    leaders.confirm(1, "ap1");
  }

  @Test
  void aSessionReadGoesToTheNearestReplicaThatIsUp() {
    run(GET);
    suspected.add("eu1");
    run(GET);
    assertEquals(List.of("eu1", "us1"), visited);
  }

  @Test
  void aFollowerThatServesAStrongReadIsNotTakenForTheLeader() {
    header.setLevel(Level.LEVEL_STRONG);
    run(GET);
    run(PUT);
    assertEquals(List.of("eu1 as follower", "ap1"), visited);
  }

  @Test
  void aStrongReadGoesToTheLeaderIfTheFollowerRefusesOrIsDown() {
    header.setLevel(Level.LEVEL_STRONG);
    followerRefuses = true;
    run(GET);
    suspected.add("eu1");
    run(GET);
    assertEquals(List.of("eu1 as follower", "ap1", "ap1"), visited);
  }

  @Test
  void followerReadsWaitForTheUpgrade() {
    format = 9;
    header.setLevel(Level.LEVEL_STRONG);
    run(GET);
    assertEquals(List.of("ap1"), visited);
  }

  @Test
  void theCoordinatorIsInTheRegionOfTheRequest() {
    header.setKeyspace("eventual");
    run(PUT);
    header.setRegion("ap");
    run(PUT);
    assertEquals(List.of("eu1", "ap1 for ap"), visited);
  }

  @Test
  void allPartsOfAScanKeepTheRegionAndAppearInTheReceipt() {
    header.setKeyspace("eventual").setRegion("ap");
    var page =
        Await.result(
            gateway()
                .scan(Caller.current(), header.build(), Scan.getDefaultInstance(), false, TIMEOUT));
    assertEquals(List.of("us1 for ap", "ap1 for ap"), visited);
    assertEquals(List.of("ap", "us"), page.header().getReceipt().getRegionsList());
  }

  private void run(Operation operation) {
    Outcome outcome =
        Await.result(gateway().execute(Caller.current(), header.build(), operation, TIMEOUT))
            .outcome();
    assertFalse(outcome.hasError(), outcome::toString);
  }

  private Gateway gateway() {
    var metadata = Gateways.cluster(format).metadata().toBuilder().clearNodes();
    List<String> replicas = List.of("ap1", "us1", "eu1");
    for (String node : List.of("ap1", "eu0", "eu1", "us1")) {
      metadata.addNodesBuilder().setId(node).setRegion(node.substring(0, 2)).setWeight(1);
    }
    metadata
        .getShardsBuilderList()
        .forEach(shard -> shard.clearReplicas().addAllReplicas(replicas));
    metadata
        .getSlicesBuilderList()
        .forEach(slice -> slice.clearReplicas().addAllReplicas(replicas));
    metadata.getSlicesBuilder(0).clearReplicas().addReplicas("us1");
    var view = new MembershipView();
    view.advance(metadata.build());
    view.roundTrips().record("us1", Duration.ofMillis(70).toNanos());
    view.roundTrips().record("ap1", Duration.ofMillis(180).toNanos());
    var nodes = new Dispatcher("eu0", this, Runnable::run, this, leaders, view);
    return new Gateway(
        view,
        nodes,
        Gateways.NO_MIGRATIONS,
        Gateways.NO_FEEDS,
        Gateways.TIMEOUTS,
        1 << 20,
        () -> 0,
        Gateways.TIMER);
  }

  @Override
  public void check(Caller caller, OperationRequest request) {}

  @Override
  public CompletionStage<OperationResponse> execute(OperationRequest request, long arrivedNanos) {
    throw new AssertionError(request);
  }

  @Override
  public CompletionStage<ResponseFrame.Item> forward(
      String node, RequestFrame.Item.Builder item, long deadlineNanos) {
    OperationHeader sent = item.getHeader();
    visited.add(
        node
            + (sent.getFollowerRead() ? " as follower" : "")
            + (sent.getRegion().isEmpty() ? "" : " for " + sent.getRegion()));
    var response = ResponseFrame.Item.newBuilder();
    response.getHeaderBuilder().getReceiptBuilder().addRegions(node.substring(0, 2));
    if (followerRefuses && sent.getFollowerRead()) {
      response
          .getOutcomeBuilder()
          .setError(CapstanException.of(Failure.NOT_LEADER, "it lags").error());
    }
    return CompletableFuture.completedFuture(response.build());
  }

  @Override
  public boolean isSuspected(String node) {
    return suspected.contains(node);
  }
}
