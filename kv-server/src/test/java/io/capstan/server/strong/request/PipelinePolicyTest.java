package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class PipelinePolicyTest {
  private static final long MS = 1_000_000;
  private final PipelinePolicy distant = new PipelinePolicy(20 * MS, 24 * MS);

  @Test
  void slowCommitsOnAFastNetworkKeepOneEntryInFlight() {
    for (long roundTrip : List.of(0L, MS / 3, 4 * MS)) {
      PipelinePolicy policy = new PipelinePolicy(roundTrip, 30 * MS);
      assertEquals(0, policy.delayNanos(0, 0, 0, false));
      assertEquals(PipelinePolicy.NEVER, policy.delayNanos(1, 100, 30 * MS, true));
    }
  }

  @Test
  void entriesAreSpreadOverTheCommitLatency() {
    assertEquals(24 * MS / 10 - MS, distant.delayNanos(1, 100, MS, false));
    assertEquals(0, distant.delayNanos(9, 100, 3 * MS, false));
  }

  @Test
  void aWriteWaitsForAtMostFourPercentOfALongRoundTrip() {
    for (long roundTrip : List.of(70 * MS, 180 * MS, 300 * MS)) {
      assertEquals(
          0,
          new PipelinePolicy(roundTrip, roundTrip + 5 * MS)
              .delayNanos(31, 100, roundTrip / 25, false));
    }
  }

  @Test
  void aBusyNodeSubmitsEightEntriesPerRound() {
    assertEquals(140 * MS / 8, new PipelinePolicy(70 * MS, 140 * MS).delayNanos(1, 100, 0, false));
  }

  @Test
  void theFirstEntryAndFullEntriesDoNotWait() {
    assertEquals(0, distant.delayNanos(0, 0, 0, false));
    assertEquals(0, distant.delayNanos(1, 100, 0, true));
  }

  @Test
  void entriesAndBytesInFlightAreLimited() {
    assertEquals(PipelinePolicy.NEVER, distant.delayNanos(10, 100, 9 * MS, true));
    assertEquals(PipelinePolicy.NEVER, distant.delayNanos(1, 8 << 20, 9 * MS, true));
  }

  @Test
  void aStalledEntrySpacesOthersByAtMostAQuarterOfTheRoundTrip() {
    assertEquals(5 * MS, new PipelinePolicy(20 * MS, 9000 * MS).delayNanos(1, 100, 0, false));
  }
}
