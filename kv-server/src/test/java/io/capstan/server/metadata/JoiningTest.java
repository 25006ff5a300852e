package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.JoinRequest;
import io.capstan.peer.v1.JoinResponse;
import io.capstan.server.testing.Await;
import io.capstan.v1.Node;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class JoiningTest {
  private final FakePeers peers = new FakePeers();

  @Test
  void theRegionIsNotPartOfTheNodeThatAnEarlierSeedWouldLog() {
    peers.answers(
        "h1:7400",
        request -> {
          assertEquals(Clusters.node(4), ((JoinRequest) request).getNode());
          assertEquals("eu", ((JoinRequest) request).getRegion());
          return JoinResponse.getDefaultInstance();
        });
    var self = Clusters.node(4).toBuilder().setRegion("eu").build();

    assertEquals(
        List.of(), Await.result(new Joining(Clusters.ID, self, peers).run(List.of("h1:7400"))));
  }

  @Test
  void theFirstSeedThatAddsTheNodeReturnsTheMembers() {
    peers.answers(
        "h1:7400",
        request -> {
          assertEquals(Clusters.node(4), ((JoinRequest) request).getNode());
          assertEquals(Clusters.ID, ((JoinRequest) request).getClusterId());
          return JoinResponse.newBuilder().addAllMembers(Clusters.three()).build();
        });
    assertEquals(Clusters.three(), Await.result(join("h1:7400", "h2:7400")));
    assertEquals(List.of("h1:7400"), peers.called);
  }

  @Test
  void theNextSeedIsAskedWhenOneCannotBeReached() {
    peers.answers(
        "h2:7400", request -> JoinResponse.newBuilder().addAllMembers(Clusters.three()).build());
    assertEquals(Clusters.three(), Await.result(join("h1:7400", "h2:7400")));
    assertEquals(List.of("h1:7400", "h2:7400"), peers.called);
  }

  @Test
  void aPermanentRefusalIsNotRetriedAtOtherSeeds() {
    peers.fails("h1:7400", Failure.DISK_REPLACED, "another disk");
    CapstanException refusal = Await.failure(join("h1:7400", "h2:7400"));
    assertEquals(Failure.DISK_REPLACED, refusal.failure());
    assertTrue(
        refusal.error().getMessage().contains("seed h1:7400 did not add this node: another disk"));
    assertEquals(List.of("h1:7400"), peers.called);
  }

  @Test
  void theLastFailureIsReportedIfAllSeedsFail() {
    CapstanException refusal = Await.failure(join("h1:7400", "h2:7400"));
    assertEquals(Failure.UNAVAILABLE, refusal.failure());
    assertTrue(
        refusal.error().getMessage().contains("h2:7400 cannot be reached"), refusal::toString);
  }

  @Test
  void aNodeThatWasAMemberWaitsForTheOthersToStart() {
    ScheduledExecutorService later =
        new ScheduledThreadPoolExecutor(0) {
          @Override
          public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            peers.answers(
                "h1:7400",
                request -> JoinResponse.newBuilder().addAllMembers(Clusters.three()).build());
            task.run();
            return super.schedule(() -> {}, Long.MAX_VALUE, TimeUnit.DAYS);
          }
        };
    assertEquals(
        Clusters.three(),
        Await.result(
            new Joining(Clusters.ID, Clusters.node(4), peers)
                .runUntilReached(() -> List.of("h1:7400", "h2:7400"), later, Runnable::run)));
    assertEquals(List.of("h1:7400", "h2:7400", "h1:7400"), peers.called);
    later.shutdownNow();
  }

  private CompletionStage<List<Node>> join(String... seeds) {
    return new Joining(Clusters.ID, Clusters.node(4), peers).run(List.of(seeds));
  }
}
