package io.capstan.server.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.storage.files.ManualScheduler;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerClocksTest {
  private static final long TEN_SECONDS = 10_000;

  /** The tolerance in milliseconds. Rounding can lose two. */
  private static final long ROUNDING = 3;

  private final ManualScheduler rounds = new ManualScheduler();
  private final List<String> others = new ArrayList<>();
  private final Map<String, Long> errors = new HashMap<>();
  private final List<CompletableFuture<Long>> unanswered = new ArrayList<>();
  private final Set<String> throwing = new HashSet<>();
  private boolean slow;
  private int polls;
  private long timeMillis = 1_000_000;
  private long ownError;

  private final PeerClocks clocks =
      new PeerClocks(
          () -> others,
          this::ask,
          () -> Instant.ofEpochMilli(timeMillis + ownError),
          () -> TimeUnit.MILLISECONDS.toNanos(timeMillis),
          rounds);

  private CompletionStage<Long> ask(String node) {
    polls++;
    if (throwing.contains(node)) {
      throw new IllegalStateException("planted");
    }
    CompletableFuture<Long> answer = new CompletableFuture<>();
    if (slow) {
      unanswered.add(answer);
    } else {
      answer.complete(timeMillis + errors.getOrDefault(node, 0L));
    }
    return answer;
  }

  private void other(String node, long error) {
    others.add(node);
    errors.put(node, error);
  }

  private void assertSkew(long expected) {
    long skew = clocks.compared().aheadMillis();
    assertTrue(Math.abs(skew - expected) <= ROUNDING, () -> skew + " instead of " + expected);
  }

  @Test
  void clocksArePolledRarelyUnlessTheyAreUsedOrDisagree() {
    other("a", 0);
    assertEquals(2, pollsInSixteenRounds(() -> {}));
    assertEquals(16, pollsInSixteenRounds(() -> assertSkew(0)));
    ownError = TEN_SECONDS;
    assertEquals(16, pollsInSixteenRounds(() -> {}));
  }

  private int pollsInSixteenRounds(Runnable beforeEach) {
    polls = 0;
    for (int i = 0; i < 16; i++) {
      beforeEach.run();
      timeMillis += 500;
      rounds.tick();
    }
    return polls;
  }

  @ParameterizedTest
  @CsvSource({
    // own clock error, peers' clock errors, expected skew
    "0,      0 0,          0",
    "10000,  0 0,          10000",
    "-10000, 0 0,          -10000",
    "0,      10000 0,      0",
    "10000,  10000 0,      0",
    "0,      10000 -10000, 10000",
    "0,      10000,        -10000",
    "10000,  0,            10000",
    "0,      0 9000 9000,  -9000",
    "0,      0 0 9000 9000,0",
  })
  void skewIsMeasuredAgainstTheMajorityOfClocks(long own, String others, long off) {
    ownError = own;
    String[] each = others.split(" ", -1);
    for (int i = 0; i < each.length; i++) {
      other("o" + i, Long.parseLong(each[i]));
    }
    rounds.tick();
    assertSkew(off);
  }

  @Test
  void skewIsZeroBeforeAnyPeerResponds() {
    other("n2", TEN_SECONDS);
    assertSkew(0);
  }

  @Test
  void aLocalClockJumpIsDetectedWithoutPolling() {
    other("n2", 0);
    other("n3", 0);
    rounds.tick();
    timeMillis += 60_000;
    assertSkew(0);
    ownError = -TEN_SECONDS;
    assertSkew(-TEN_SECONDS);
    ownError = 0;
    assertSkew(0);
  }

  @Test
  void aJumpOfPeerClocksIsDetectedAtTheNextPoll() {
    other("n2", 0);
    other("n3", 0);
    rounds.tick();
    errors.replaceAll((node, error) -> TEN_SECONDS);
    assertSkew(0);
    rounds.tick();
    assertSkew(-TEN_SECONDS);
  }

  @Test
  void responseLatencyDoesNotCountAsSkew() {
    slow = true;
    other("n2", 0);
    rounds.tick();
    long readAt = timeMillis;
    timeMillis += 8_000;
    unanswered.get(0).complete(readAt);
    assertSkew(0);
    rounds.tick();
    timeMillis += 8_000;
    unanswered.get(1).complete(timeMillis);
    assertSkew(0);
    ownError = TEN_SECONDS;
    assertSkew(TEN_SECONDS - 8_000);
  }

  @Test
  void anOutOfOrderResponseIsIgnored() {
    slow = true;
    other("n2", 0);
    rounds.tick();
    timeMillis += 500;
    rounds.tick();
    unanswered.get(1).complete(timeMillis);
    timeMillis += 8_000;
    unanswered.get(0).complete(timeMillis - TEN_SECONDS - 8_000);
    assertSkew(0);
    assertEquals(8_000, clocks.compared().readAgoMillis());
  }

  @Test
  void aFailedPollOfOnePeerDoesNotSkipTheOthers() {
    other("n2", TEN_SECONDS);
    other("n3", TEN_SECONDS);
    throwing.add("n2");
    rounds.tick();
    throwing.clear();
    assertSkew(-TEN_SECONDS);
    errors.replaceAll((node, error) -> 0L);
    rounds.tick();
    assertSkew(0);
  }

  @Test
  void theAgeOfTheNewestReadingIsReported() {
    assertEquals(0, clocks.compared().readAgoMillis());
    other("n2", 0);
    rounds.tick();
    timeMillis += 400;
    other("n3", 0);
    throwing.add("n2");
    rounds.tick();
    timeMillis += 60_000;
    assertEquals(60_000, clocks.compared().readAgoMillis());
  }

  @Test
  void aRemovedPeerIsIgnored() {
    other("n2", TEN_SECONDS);
    rounds.tick();
    assertSkew(-TEN_SECONDS);
    others.clear();
    assertSkew(0);
  }

  @Test
  void readingsSettleOnceAllPeersRespondOrTimeOut() {
    assertTrue(clocks.isSettled());
    slow = true;
    other("n2", 0);
    rounds.tick();
    assertFalse(clocks.isSettled());
    timeMillis += 2_999;
    assertFalse(clocks.isSettled());
    unanswered.get(0).complete(timeMillis);
    assertTrue(clocks.isSettled());
    other("n3", 0);
    assertFalse(clocks.isSettled());
    timeMillis += 1;
    assertTrue(clocks.isSettled());
  }
}
