package io.capstan.server.coordinator.admission;

import static io.capstan.server.coordinator.Operations.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.Operation;
import io.capstan.v1.ReadChanges;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class InFlightTest {
  private static final Operation GET = get("key");
  private static final Operation WATCH =
      Operation.newBuilder().setReadChanges(ReadChanges.getDefaultInstance()).build();
  private static final Operation RENEWAL =
      Operation.newBuilder().setHistoryWrite(HistoryWrite.newBuilder().setKeepAlive(7)).build();
  private static final int BYTES = GET.getSerializedSize();
  private static final Duration TARGET = Duration.ofMillis(100);

  private long now;

  @Test
  void queuedLockingReadsLeaveRoomForTheCommitThatTheyAwait() {
    Operation.Builder read = Operation.newBuilder();
    read.getTransactBuilder().getReserveBuilder();
    assertEquals(0, InFlight.countOf(read.build()));
  }

  @Test
  void anOperationOverTheByteLimitIsRefusedAndNotCounted() {
    InFlight inFlight = new InFlight(2L * BYTES, TARGET, () -> now);
    enter(inFlight, "busy", GET, now);

    String message = refusal(inFlight, get("longer key"));

    assertTrue(message.contains("limit-in-flight-bytes = " + 2 * BYTES), message);
    enter(inFlight, "busy", GET, now);
    assertEquals(2L * BYTES, inFlight.bytes());
  }

  @Test
  void theLargestConfigurableByteLimitIsCountedExactly() {
    long limit = 64L << 30;
    InFlight inFlight = new InFlight(limit, TARGET, () -> now);
    inFlight.enter("busy", AdaptiveLimit.OPERATIONS_MAX, limit, now);

    assertTrue(refusal(inFlight, GET).contains("limit-in-flight-bytes"));
    assertEquals(limit, inFlight.bytes());
  }

  @Test
  void aCompletedOperationReleasesItsBytes() {
    InFlight inFlight = new InFlight(BYTES, TARGET, () -> now);
    enter(inFlight, "busy", GET, now);
    leave(inFlight, "busy", GET, true, now, now);

    enter(inFlight, "busy", GET, now);
    assertEquals(BYTES, inFlight.bytes());
  }

  @Test
  void loadSheddingExemptsWatchesAndLeaseRenewals() {
    InFlight inFlight = afterSlowAnswers(true);
    for (int taken = 0; taken < AdaptiveLimit.OPERATIONS_MIN; taken++) {
      enter(inFlight, "busy", GET, now);
    }
    long bytes = inFlight.bytes();

    String message = refusal(inFlight, GET);

    assertTrue(message.contains("limit-latency"), message);
    assertEquals(bytes, inFlight.bytes());
    enter(inFlight, "busy", WATCH, now);
    enter(inFlight, "busy", RENEWAL, now);
    leave(inFlight, "busy", GET, true, now, now);
    enter(inFlight, "busy", GET, now);
  }

  @Test
  void slowFailuresDoNotLowerTheLimit() {
    assertEquals(AdaptiveLimit.OPERATIONS_MAX, afterSlowAnswers(false).operationsMax());
  }

  @Test
  void aKeyspaceThatReachesEitherLimitLeavesRoomForAnother() {
    for (InFlight inFlight :
        List.of(afterSlowAnswers(true), new InFlight(100L * BYTES, TARGET, () -> now))) {
      assertThrows(
          CapstanException.class,
          () -> {
            while (true) {
              enter(inFlight, "busy", GET, now);
            }
          });

      enter(inFlight, "quiet", GET, now);
    }
  }

  /** Simulates enough slow round trips to lower the limit to its minimum if they succeed. */
  private InFlight afterSlowAnswers(boolean succeeded) {
    InFlight inFlight = new InFlight(Long.MAX_VALUE, TARGET, () -> now);
    int concurrency = 2 * AdaptiveLimit.OPERATIONS_MIN;
    for (int trip = 0; trip < 6; trip++) {
      long began = now;
      for (int taken = 0; taken < concurrency; taken++) {
        enter(inFlight, "busy", GET, began);
      }
      now += 2 * TARGET.toNanos();
      for (int answered = 0; answered < concurrency; answered++) {
        leave(inFlight, "busy", GET, succeeded, began, now);
      }
    }
    return inFlight;
  }

  private String refusal(InFlight inFlight, Operation operation) {
    var refusal =
        assertThrows(CapstanException.class, () -> enter(inFlight, "busy", operation, now));
    assertEquals(Failure.OVERLOADED, refusal.failure());
    assertTrue(refusal.error().getRetryAfterMillis() > 0);
    return refusal.error().getMessage();
  }

  private static void enter(InFlight inFlight, String keyspace, Operation operation, long nanos) {
    inFlight.enter(keyspace, InFlight.countOf(operation), operation.getSerializedSize(), nanos);
  }

  private static void leave(
      InFlight inFlight,
      String keyspace,
      Operation operation,
      boolean succeeded,
      long began,
      long ended) {
    int count = InFlight.countOf(operation);
    inFlight.leave(
        keyspace, count, operation.getSerializedSize(), succeeded ? count : 0, began, ended);
  }
}
