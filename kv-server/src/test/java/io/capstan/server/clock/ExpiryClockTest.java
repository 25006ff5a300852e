package io.capstan.server.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.storage.files.ManualScheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests up to which time a node discards expired values, given its own and its peers' clocks. */
class ExpiryClockTest {
  private static final Duration SKEW_MAX = Duration.ofSeconds(5);
  private static final long MARGIN_MILLIS = 10_000;
  private static final long HOUR_MILLIS = 3_600_000;
  private static final Duration JUMP_DELAY = Duration.ofMinutes(15);

  private final ManualScheduler polls = new ManualScheduler();
  private final Map<String, Long> peerErrors = new HashMap<>(Map.of("n2", 0L, "n3", 0L));
  private final Set<String> unreachable = new HashSet<>();
  private long nowMillis = 1_000_000;
  private long ownError;
  private final Ticker ticker = () -> TimeUnit.MILLISECONDS.toNanos(nowMillis);
  private final PeerClocks peers =
      new PeerClocks(
          () -> List.copyOf(peerErrors.keySet()),
          node ->
              unreachable.contains(node)
                  ? new CompletableFuture<>()
                  : CompletableFuture.completedFuture(
                      nowMillis + peerErrors.getOrDefault(node, 0L)),
          () -> Instant.ofEpochMilli(nowMillis + ownError),
          ticker,
          polls);
  private final ClockSkew skew = new ClockSkew(peers, SKEW_MAX, Duration.ZERO);
  private final ExpiryClock clock =
      new ExpiryClock(skew::nowMillis, peers, SKEW_MAX, JUMP_DELAY, ticker);

  private long expiredAfter(Duration time) {
    nowMillis += time.toMillis();
    polls.tick();
    return clock.expiredMillis();
  }

  private long expired() {
    return expiredAfter(Duration.ofSeconds(20));
  }

  private void assertFollowsTheCorrectTime() {
    long expired = expired();
    assertEquals(nowMillis - MARGIN_MILLIS, expired);
  }

  @Test
  void onePeerSufficesAndThereIsNoStartDelay() {
    unreachable.add("n3");
    assertFollowsTheCorrectTime();
  }

  @Test
  void aPeerThatIsAheadDoesNotAdvanceTheTime() {
    peerErrors.put("n2", HOUR_MILLIS);
    assertFollowsTheCorrectTime();
  }

  @Test
  void aNodeThatIsSlightlyAheadUsesItsPeersTime() {
    ownError = 4_000;
    assertFollowsTheCorrectTime();
  }

  @Test
  void aNodeThatIsFarAheadDiscardsNothing() {
    ownError = HOUR_MILLIS;
    assertEquals(0, expired());
  }

  @Test
  void aNodeThatStartsPartitionedDiscardsNothing() {
    ownError = HOUR_MILLIS;
    unreachable.addAll(peerErrors.keySet());
    assertEquals(0, expired());
  }

  @Test
  void nothingIsDiscardedWhenPeerReadingsAreStale() {
    assertFollowsTheCorrectTime();
    unreachable.addAll(peerErrors.keySet());
    assertEquals(0, expired());
  }

  @Test
  void aSingleNodeDiscardsNothing() {
    peerErrors.clear();
    assertEquals(0, expired());
  }

  @Test
  void nothingIsDiscardedForAWhileAfterAllClocksJump() {
    assertFollowsTheCorrectTime();
    ownError = HOUR_MILLIS;
    peerErrors.replaceAll((node, error) -> HOUR_MILLIS);
    assertEquals(0, expired());
    assertEquals(0, expiredAfter(JUMP_DELAY.minusMillis(1)));
    long expired = expired();
    assertEquals(nowMillis + HOUR_MILLIS - MARGIN_MILLIS, expired);
  }
}
