package io.capstan.server.coordinator.admission;

import static io.capstan.server.coordinator.Operations.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RequestAccountingTest {
  private static final OperationRequest GET =
      new OperationRequest(
          RequestContext.getDefaultInstance(),
          OperationHeader.getDefaultInstance(),
          get("key"),
          "",
          Long.MAX_VALUE);

  private final InFlight inFlight = new InFlight(1 << 20, Duration.ZERO, () -> 0);
  private final Metrics metrics = new Metrics();
  private final RequestAccounting accounting =
      new RequestAccounting(
          new MembershipView(),
          inFlight,
          new RequestRates(0, Map.of(), () -> 0),
          metrics,
          SlowRequests.off(),
          Tracing.OFF,
          () -> 0);

  @AfterEach
  void closeMetrics() {
    metrics.close();
  }

  @Test
  void workThatThrowsReleasesItsCapacity() {
    assertThrows(
        StackOverflowError.class,
        () ->
            accounting.runSingle(
                GET,
                0,
                request -> {
                  throw new StackOverflowError();
                }));

    assertEquals(0, inFlight.bytes());
  }

  @Test
  void workWhoseStageFailsReleasesItsCapacity() {
    var work = new CompletableFuture<OperationResponse>();
    var response = accounting.runSingle(GET, 0, request -> work).toCompletableFuture();
    assertEquals(GET.operation().getSerializedSize(), inFlight.bytes());

    work.completeExceptionally(new IllegalStateException());

    assertTrue(response.isCompletedExceptionally());
    assertEquals(0, inFlight.bytes());
  }
}
