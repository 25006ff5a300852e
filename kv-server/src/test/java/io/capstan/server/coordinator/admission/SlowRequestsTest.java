package io.capstan.server.coordinator.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Put;
import io.capstan.v1.RequestContext;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class SlowRequestsTest {
  private static final long MILLI = 1_000_000;

  private final Logger logger = (Logger) LoggerFactory.getLogger("io.capstan.slow");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final SlowRequests slow =
      new SlowRequests(
          Duration.ofMillis(500),
          () -> Map.of("n1", Duration.ofMillis(3), "n2", Duration.ofMillis(790)));

  @BeforeEach
  void listen() {
    lines.start();
    logger.addAppender(lines);
  }

  @AfterEach
  void stop() {
    logger.detachAppender(lines);
  }

  @Test
  void aSlowRequestIsLoggedWithReplicaLatenciesButNoKey() {
    note(800);

    assertEquals(1, lines.list.size());
    assertEquals(
        "put in keyspace orders took 800 ms. Slowest replica responses in the last 10 s:"
            + " n2 790 ms, n1 3 ms",
        lines.list.get(0).getFormattedMessage());
  }

  @Test
  void aRequestBelowTheThresholdIsNotLogged() {
    note(499);

    assertTrue(lines.list.isEmpty());
  }

  @Test
  void atMostTenRequestsPerSecondAreLogged() {
    for (int i = 0; i < 100; i++) {
      note(800);
    }

    assertEquals(10, lines.list.size());
  }

  private void note(long millis) {
    OperationRequest request =
        new OperationRequest(
            RequestContext.getDefaultInstance(),
            OperationHeader.newBuilder().setKeyspace("orders").build(),
            Operation.newBuilder()
                .setPut(Put.newBuilder().setKey(ByteString.copyFromUtf8("secret")))
                .build(),
            "",
            0);
    OperationResponse response =
        new OperationResponse(OutcomeHeader.getDefaultInstance(), Outcome.getDefaultInstance());
    slow.note(request, response, 0, millis * MILLI);
  }
}
