package io.capstan.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.ClockSurvey.NodeClock;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ClusterTimeTest {
  private static final NodeClock SILENT = CompletableFuture::new;
  private static final NodeClock DOWN =
      () -> CompletableFuture.failedFuture(CapstanException.of(Failure.OUTCOME_UNKNOWN, "down"));

  private long now = 1_000_000_000;
  private long wallError = 60_000;
  private long suspended;
  private List<NodeClock> nodes = List.of(ahead(0));
  private final ClusterTime time =
      new ClusterTime(
          () -> nodes,
          () -> Instant.ofEpochMilli(now + wallError),
          this::nanos,
          new ManualTime(),
          retry -> {
            now += 1000;
            retry.run();
          });

  @Test
  void aWrongOrSilentMinorityDoesNotMatter() {
    nodes = List.of(SILENT, ahead(3_600_000), DOWN, ahead(0), ahead(0));
    assertEquals(0, error(), 1);
  }

  @Test
  void aPlausibleLocalClockIsKeptAndAnEstimateIsNeverAhead() {
    nodes =
        List.of(() -> {
          now += 20;
          return ahead(-10).read();
        });
    assertEquals(-11, error());
    wallError = 0;
    assertEquals(0, error());
  }

  @Test
  void aRefreshDoesNotDelayCallers() {
    assertEquals(0, error(), 1);
    nodes = List.of(SILENT);
    now += 120_000;
    assertEquals(0, error(), 1);
  }

  @Test
  void theTimeIsMeasuredAgainAfterASuspension() {
    assertEquals(0, error(), 1);
    suspended = 30_000;
    now += suspended;
    assertEquals(0, error(), 1);
  }

  @Test
  void theLocalClockIsUsedOnlyIfNodesRespondWithoutATime() {
    nodes = List.of(DOWN);
    assertEquals(
        Failure.UNAVAILABLE,
        CapstanException.from(assertThrows(CompletionException.class, this::error)).failure());
    nodes = List.of(DOWN, () -> completedFuture(OptionalLong.empty()));
    assertEquals(wallError, error());
  }

  private NodeClock ahead(long millis) {
    return () -> completedFuture(OptionalLong.of(now + millis));
  }

  private long nanos() {
    return Duration.ofMillis(now - suspended).toNanos();
  }

  private int error() {
    return Math.toIntExact(
        time.clock(nanos() + Duration.ofSeconds(10).toNanos()).join().millis() - now);
  }
}
