package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the wait of a request whose epoch this node has not adopted yet. */
class PlacementsTest {
  private static final Duration TIMEOUT = Duration.ofMillis(100);

  private final MembershipView view = new MembershipView();
  private final DiskStalls disk = new DiskStalls();
  private final FakeTimers timers = new FakeTimers();

  @Test
  void theWaitEndsAfterOneTimeoutOnAHealthyDisk() {
    CompletableFuture<ClusterState> state = awaitEpoch(5);
    timers.advance(TIMEOUT);

    assertTrue(state.isDone());
  }

  @Test
  void aRequestWaitsWhileASlowDiskSyncsTheState() {
    slowDown();
    CompletableFuture<ClusterState> state = awaitEpoch(5);
    timers.advance(TIMEOUT);
    assertFalse(state.isDone());

    view.advance(view.get().metadata().toBuilder().setEpoch(5).build());
    timers.advance(TIMEOUT);
    assertEquals(5, state.join().epoch());
  }

  @Test
  void theWaitEndsWhenTheNodeStepsAside() {
    slowDown();
    CompletableFuture<ClusterState> state = awaitEpoch(5);
    disk.setSteppedAside(true);
    timers.advance(TIMEOUT);

    assertTrue(state.isDone());
  }

  private CompletableFuture<ClusterState> awaitEpoch(long epoch) {
    view.fetchBy(wanted -> new CompletableFuture<>());
    return new Placements(view, Runnable::run, disk, timers).fetched(epoch).toCompletableFuture();
  }

  private void slowDown() {
    disk.writer().begin();
    disk.sample(0);
    disk.sample(DiskStalls.LIMIT.toNanos());
  }
}
