package io.capstan.server.observability.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.RequestSample;
import io.capstan.v1.RequestTotals;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RecentRequestsTest {
  private final AtomicLong nanos = new AtomicLong(-5);
  private final AtomicLong requests = new AtomicLong();
  private final RecentRequests recent =
      new RecentRequests(
          () -> List.of(RequestTotals.newBuilder().setRequests(requests.get()).build()),
          nanos::get);

  @Test
  void oneSampleInFiveSecondsIsKeptForFiveMinutes() {
    for (int second = 0; second <= 600; second++) {
      recent.sampleIfDue();
      requests.addAndGet(10);
      nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    }
    List<RequestSample> all = recent.all();
    assertEquals(62, all.size());
    assertSample(300, 3000, all.get(0));
    assertSample(305, 3050, all.get(1));
    assertSample(600, 6000, all.get(60));
    assertSample(601, 6010, all.get(61));
  }

  @Test
  void currentTotalsAreAvailableBeforeTheFirstSample() {
    requests.set(3);
    assertSample(0, 3, recent.now());
    assertEquals(List.of(recent.now()), recent.all());
  }

  private static void assertSample(int second, long requests, RequestSample sample) {
    assertEquals(second * 1000L, sample.getUptimeMillis());
    assertEquals(requests, sample.getTotals(0).getRequests());
  }
}
