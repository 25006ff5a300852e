package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.v1.Node;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The check as run by {@code n1}, which discovers an empty {@code n2} and a later {@code n4}. */
@Timeout(60)
class ExistingClusterCheckTest {
  private static final List<String> BOTH = List.of("h2:7400", "h4:7400");

  private final ScheduledExecutorService scheduler = Threads.scheduler("discovery-test");
  private final FakePeers peers = new FakePeers().greets("h2:7400", Clusters.node(2), List.of());

  @AfterEach
  void stop() {
    scheduler.shutdownNow();
  }

  @Test
  void aClusterThatHasJustFormedWithThisDiskPasses() {
    peers.greets("h4:7400", Clusters.node(4), Clusters.three());
    assertTrue(Await.result(run(() -> BOTH)));
    assertEquals(BOTH, peers.called);
  }

  @Test
  void aSurvivorThatKnowsThisNodeWithAnotherDiskPreventsBootstrap() {
    Node lost = Clusters.node(1).toBuilder().setIncarnation("lost").build();
    peers.greets("h4:7400", Clusters.node(4), List.of(lost, Clusters.node(4)));
    assertEquals(Failure.DISK_REPLACED, Await.failure(run(() -> BOTH)).failure());
  }

  @Test
  void aFailedLookupOrASilentNodeDoesNotHideACluster() {
    var lookups = new AtomicInteger();
    CompletionStage<Boolean> check =
        run(() -> {
          if (lookups.incrementAndGet() == 1) {
            throw CapstanException.of(Failure.UNAVAILABLE, "no such name");
          }
          if (lookups.get() == 3) {
            peers.greets("h4:7400", Clusters.node(4), List.of(Clusters.node(4)));
          }
          return BOTH;
        });
    assertEquals(Failure.INVALID_ARGUMENT, Await.failure(check).failure());
  }

  @Test
  void anAddressThatLeavesDnsIsNoLongerAwaited() {
    var lookups = new AtomicInteger();
    assertTrue(Await.result(run(() -> lookups.incrementAndGet() == 1 ? BOTH : List.of("h2:7400"))));
    assertEquals(2, lookups.get());
  }

  private CompletionStage<Boolean> run(Supplier<List<String>> addresses) {
    return new ExistingClusterCheck(Clusters.node(1), addresses, peers, scheduler, scheduler)
        .run()
        .thenApply(passed -> true);
  }
}
