package io.capstan.server.coordinator.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.cluster.metadata.MembershipView;
import io.capstan.server.node.scheduling.DiskStalls;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the wait of a request whose epoch this node has not adopted yet. */
class PlacementsTest {
  private final MembershipView view = new MembershipView();
  private final DiskStalls disk = new DiskStalls();
  private final Queue<Runnable> timeouts = new ArrayDeque<>();

  @Test
  void theWaitEndsAfterOneTimeoutOnAHealthyDisk() {
    CompletableFuture<ClusterState> state = awaitEpoch(5);
    timeouts.remove().run();

    assertTrue(state.isDone());
  }

  @Test
  void aRequestWaitsWhileASlowDiskSyncsTheState() {
    slowDown();
    CompletableFuture<ClusterState> state = awaitEpoch(5);
    timeouts.remove().run();
    assertFalse(state.isDone());

    view.advance(view.get().metadata().toBuilder().setEpoch(5).build());
    timeouts.remove().run();
    assertEquals(5, state.join().epoch());
  }

  @Test
  void theWaitEndsWhenTheNodeStepsAside() {
    slowDown();
    CompletableFuture<ClusterState> state = awaitEpoch(5);
    disk.setSteppedAside(true);
    timeouts.remove().run();

    assertTrue(state.isDone());
  }

  private CompletableFuture<ClusterState> awaitEpoch(long epoch) {
    view.fetchBy(wanted -> new CompletableFuture<>());
    return new Placements(view, Runnable::run, disk, timeouts::add)
        .fetched(epoch)
        .toCompletableFuture();
  }

  private void slowDown() {
    disk.writer().begin();
    disk.sample(0);
    disk.sample(DiskStalls.LIMIT.toNanos());
  }
}
