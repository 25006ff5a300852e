package io.capstan.server.frontend.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Randoms;
import io.capstan.server.testing.FakeTimers;
import io.capstan.v1.WatchDropsRequest;
import io.capstan.v1.WatchDropsResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DropWaitsTest {
  private final FakeTimers time = new FakeTimers();
  private final DropWaits waits = new DropWaits(time, time, Randoms.seeded(1));

  @Test
  void aDropWaitsUntilEveryFollowerOfItsKeyspaceHasArchivedIt() {
    var first = poll(follower(1));
    var second = poll(follower(2).addKeyspaces("orders"));
    var other = poll(follower(3).addKeyspaces("stock"));

    var drop = drop("orders");

    assertEquals(List.of("orders"), first.join().getDrops(0).getKeyspacesList());
    assertFalse(other.isDone());
    var unused = poll(follower(1).addArchived(first.join().getDrops(0).getId()));
    assertFalse(drop.isDone());
    unused = poll(follower(2).addArchived(second.join().getDrops(0).getId()));
    assertTrue(drop.isDone());
  }

  @Test
  void aDropIsRepeatedUntilTheFollowerKnowsIt() {
    var lost = poll(follower(1));
    var drop = drop("orders");

    assertEquals(lost.join(), poll(follower(1)).join());
    var held = poll(follower(1).addKnown(lost.join().getDrops(0).getId()));
    assertFalse(held.isDone());
    time.advance(DropWaits.POLL);
    assertEquals(lost.join(), held.join());
    assertFalse(drop.isDone());
  }

  @Test
  void aFollowerThatHangsDelaysADropUpToTheLimitAndThenNoLonger() {
    assertTrue(drop("orders").isDone());
    var unused = poll(follower(1));

    var drop = drop("orders");
    time.advance(DropWaits.LIMIT.minus(Duration.ofMillis(1)));
    assertFalse(drop.isDone());
    time.advance(Duration.ofMillis(1));

    assertTrue(drop.isDone() && !drop.isCompletedExceptionally());
    assertTrue(drop("orders").isDone());
    assertEquals(0, time.pending());
  }

  @Test
  void theNumberOfFollowersIsLimited() {
    var unused =
        IntStream.range(0, DropWaits.FOLLOWERS_MAX).mapToObj(id -> poll(follower(id))).toList();
    assertThrows(CapstanException.class, () -> poll(follower(-1)));
    time.advance(DropWaits.LEASE);
    assertFalse(poll(follower(-1)).isDone());
  }

  private static WatchDropsRequest.Builder follower(long id) {
    return WatchDropsRequest.newBuilder().setFollower(id);
  }

  private CompletableFuture<WatchDropsResponse> poll(WatchDropsRequest.Builder request) {
    return waits.poll(request.build()).toCompletableFuture();
  }

  private CompletableFuture<Void> drop(String keyspace) {
    return waits.awaitFollowers(List.of(keyspace)).toCompletableFuture();
  }
}
