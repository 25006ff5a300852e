package io.capstan.server.observability.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestFrame;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class FrameOutcomesTest {
  private static final Outcome OK = Outcome.getDefaultInstance();
  private static final Pattern SERIES =
      Pattern.compile(
          "client_requests_total.*code=\"(\\w+)\",keyspace=\"(\\w+)\",outcome=\"(\\w+)\"} (\\d+)");

  private final Metrics metrics = new Metrics();
  private final ClientMeters clients = metrics.newClientMeters("orders"::equals);
  private final RequestFrame.Item.Builder item = RequestFrame.Item.newBuilder();
  private long nanos;

  @Test
  void thePartsOfAPackHaveTheirOwnOutcomes() {
    FrameOutcomes frame = receive("orders", 10);
    frame.answered(0, OK, 9);
    frame.answered(0, error(Failure.OVERLOADED, ""), 1);
    nanos = Long.MAX_VALUE;
    assertCounted("OK orders ok 9", "OVERLOADED orders failed 1");
  }

  @Test
  void notLeaderIsAFailureOnlyWithoutALeader() {
    receive("orders", 1).answered(0, error(Failure.NOT_LEADER, "n2"), 1);
    assertFalse(metrics.scrape().contains("request_refused_total"));
    receive("orders", 1).answered(0, error(Failure.NOT_LEADER, ""), 1);
    assertCounted("NOT_LEADER orders redirected 1", "UNAVAILABLE orders failed 1");
  }

  @Test
  void lateAndMissingResponsesCountOnceAsTimeouts() {
    FrameOutcomes frame = receive("orders", 3);
    assertCounted();
    nanos = 2_000_000;
    frame.answered(0, OK, 1);
    assertCounted("DEADLINE_EXCEEDED orders failed 3");
    frame.answered(0, OK, 2);
    assertCounted("DEADLINE_EXCEEDED orders failed 3");
  }

  @Test
  void aForwardedHopIsNotCounted() {
    item.getCallerBuilder().setName("");
    receive("orders", 1).answered(0, error(Failure.UNAVAILABLE, ""), 1);
    assertCounted();
  }

  @Test
  void unknownKeyspacesShareOneLabel() {
    receive("a", 1).answered(0, error(Failure.KEYSPACE_UNKNOWN, ""), 1);
    receive("b", 1).answered(0, error(Failure.KEYSPACE_UNKNOWN, ""), 1);
    assertCounted("KEYSPACE_UNKNOWN none rejected 2");
  }

  private FrameOutcomes receive(String keyspace, int operations) {
    item.getHeaderBuilder().setKeyspace(keyspace).setDeadlineMillis(1);
    return new FrameOutcomes(
        clients,
        RequestFrame.newBuilder().addItems(item).build(),
        any -> operations,
        0,
        () -> nanos);
  }

  private static Outcome error(Failure failure, String tryNode) {
    return Outcome.newBuilder()
        .setError(CapstanException.of(failure, "injected").withTryNode(tryNode).error())
        .build();
  }

  private void assertCounted(String... expected) {
    assertEquals(
        List.of(expected),
        SERIES
            .matcher(metrics.scrape())
            .results()
            .map(line ->
                String.join(" ", line.group(1), line.group(2), line.group(3), line.group(4)))
            .toList());
  }
}
