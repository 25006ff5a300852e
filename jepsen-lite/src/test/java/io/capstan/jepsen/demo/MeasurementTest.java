package io.capstan.jepsen.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MeasurementTest {
  /** Puts 1, 2 and 4 are acknowledged at 100, 200 and 400 ms. The outcome of put 3 is unknown. */
  private static final WriteHistory PUTS =
      new WriteHistory(List.of(sample(60, 100, 1), sample(160, 200, 2), sample(360, 400, 4)));

  @Test
  void stalenessRunsFromTheFirstNewerAcknowledgementUntilTheReadIsSent() {
    assertEquals(Duration.ofMillis(15), PUTS.staleness(sample(215, 290, 1)));
    assertEquals(Duration.ofMillis(250), PUTS.staleness(sample(450, 451, 1)));
    assertEquals(Duration.ofMillis(10), PUTS.staleness(sample(410, 411, 2)));
    assertEquals(Duration.ofMillis(5), PUTS.staleness(sample(105, 106, 0)));
  }

  @Test
  void aReadConcurrentWithTheNextPutIsNotStale() {
    assertEquals(Duration.ZERO, PUTS.staleness(sample(199, 280, 1)));
    assertEquals(Duration.ZERO, PUTS.staleness(sample(900, 901, 4)));
  }

  @Test
  void aStaleReadContradictsOnlyTheRequestsThatForbidIt() {
    for (DemoRequest request : DemoRequest.values()) {
      assertEquals(
          request == DemoRequest.STRONG_GET_STRONG
              || request == DemoRequest.GET_MAJORITY
              || request == DemoRequest.GET_EACH,
          measure(request, sample(215, 216, 1)).contradiction().isPresent(),
          request::toString);
    }
  }

  @Test
  void aBoundedReadMayBeAsStaleAsItsBound() {
    DemoRequest bounded = DemoRequest.STRONG_GET_BOUNDED;
    assertEquals(Optional.empty(), measure(bounded, sample(1_200, 1_201, 1)).contradiction());
    assertEquals(
        Optional.of(
            "accounts get at level BOUNDED(1s) was 1.3 s stale, which breaks its guarantee:"
                + " at most 1 s stale"),
        measure(bounded, sample(1_500, 1_501, 1)).contradiction());
  }

  @Test
  void onlyASessionMustReadMonotonically() {
    Sample[] reads = {sample(210, 211, 2), sample(220, 221, 1)};
    assertTrue(measure(DemoRequest.STRONG_GET_SESSION, reads).contradiction().isPresent());
    assertEquals(Optional.empty(), measure(DemoRequest.STRONG_GET_EVENTUAL, reads).contradiction());
  }

  @Test
  void aPutWithAnUnknownOutcomeMayTakeEffectLate() {
    Sample[] reads = {sample(410, 411, 4), sample(500, 501, 3)};
    assertEquals(Optional.empty(), measure(DemoRequest.STRONG_GET_STRONG, reads).contradiction());
    assertEquals(Optional.empty(), measure(DemoRequest.STRONG_GET_SESSION, reads).contradiction());
  }

  @Test
  void slowAndFailedRequestsAreNoContradiction() {
    Measurement slow =
        measure(DemoRequest.STRONG_PUT, sample(0, 9_000, 1), sample(0, 1, 2), sample(0, 7, 3));
    assertEquals(Optional.of(Duration.ofMillis(7)), slow.median());
    assertEquals(Optional.empty(), slow.contradiction());
    Measurement failed = Measurement.of(DemoRequest.STRONG_GET_STRONG, List.of(), 3, PUTS);
    assertEquals(Optional.empty(), failed.median());
    assertEquals(Optional.empty(), failed.contradiction());
  }

  private static Measurement measure(DemoRequest request, Sample... samples) {
    return Measurement.of(request, List.of(samples), 0, PUTS);
  }

  private static Sample sample(long sentMillis, long answeredMillis, long sequence) {
    return new Sample(sentMillis * 1_000_000, answeredMillis * 1_000_000, sequence);
  }
}
