package io.capstan.server.coordinator.admission;

import static io.capstan.server.coordinator.Operations.get;
import static io.capstan.server.coordinator.Operations.put;
import static io.capstan.server.coordinator.Operations.text;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.protocol.StageText;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.testing.Await;
import io.capstan.v1.GetResult;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.SlowRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class SlowRequestsTest {
  private static final long MILLI = 1_000_000;
  private static final Outcome DONE = Outcome.getDefaultInstance();
  private static final Operation SCAN =
      Operation.newBuilder().setScan(Scan.newBuilder().setPrefix(text("2027/"))).build();
  private static final ClusterState STATE =
      new ClusterState(
          ClusterMetadata.newBuilder()
              .addKeyspaces(Keyspace.newBuilder().setName("orders").setIncarnation(1))
              .addKeyspaces(Keyspace.newBuilder().setName("reports").setIncarnation(2))
              .build());

  private long now;
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.capstan.slow");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final Metrics metrics = new Metrics();
  private final SlowRequests slow =
      new SlowRequests(Duration.ofMillis(500), () -> Instant.ofEpochMilli(now / MILLI));
  private final RequestAccounting accounting =
      new RequestAccounting(
          () -> STATE,
          new InFlight(1 << 20, Duration.ZERO, () -> 0),
          new RequestRates(0, Map.of(), () -> now),
          metrics,
          slow,
          Tracing.OFF,
          () -> now);

  @BeforeEach
  void listen() {
    lines.start();
    logger.addAppender(lines);
  }

  @AfterEach
  void stop() {
    logger.detachAppender(lines);
    metrics.close();
  }

  @Test
  void theLogExplainsARequestWithoutItsKeyOrItsErrorMessage() {
    var unknown = CapstanException.of(Failure.OUTCOME_UNKNOWN, "about the key secret").error();
    accounting.runSingle(
        request("orders", put("secret", "v")),
        -10 * MILLI,
        request -> {
          request.stages().begin(new Wait.Peer("n2"));
          now += 790 * MILLI;
          return completedFuture(OperationResponse.refused(unknown));
        });

    SlowRequest listed = slow.list(STATE).get(0);
    assertEquals(
        List.of(
            "put in keyspace orders took 800.0 ms and failed with OUTCOME_UNKNOWN: replication"
                + " 790.0 ms (n2), admission 10.0 ms. Rows: 1, bytes: "
                + listed.getBytes()),
        logged());
    assertEquals(
        List.of(text("secret"), "ann", Level.LEVEL_STRONG, 800_000L, 790L),
        List.of(
            listed.getKey(),
            listed.getUser(),
            listed.getLevel(),
            listed.getMicros(),
            listed.getTimeMillis()));
  }

  @Test
  void onlyRequestsThatReachTheCurrentThresholdAreRecorded() {
    finish("orders", get("k"), 499, DONE);
    slow.setThreshold(Duration.ofMillis(5));
    finish("orders", get("k"), 5, DONE);
    slow.setThreshold(Duration.ZERO);
    finish("orders", get("k"), 900, DONE);

    assertEquals(List.of(5000L), slow.list(STATE).stream().map(SlowRequest::getMicros).toList());
    assertEquals(1, logged().size());
  }

  @Test
  void aStormOfGetsDoesNotHideTheScanThatCausesIt() {
    var page = ScanResult.newBuilder();
    for (int i = 0; i < 1000; i++) {
      page.addRowsBuilder().setValue(text("x".repeat(100)));
    }
    getsFor(1);
    finish("reports", SCAN, 600, Outcome.newBuilder().setScan(page).build());
    assertEquals(1, logged().stream().filter(line -> line.startsWith("scan")).count());
    getsFor(100);

    assertEquals(SlowSample.CAPACITY, slow.list(STATE).size());
    SlowRequest scan = slow.list(STATE).get(0);
    assertEquals(
        List.of(List.of("reports"), text("2027/"), 1000, 10L),
        List.of(scan.getKeyspacesList(), scan.getKey(), scan.getRows(), scan.getBytes() / 10_000));
  }

  @Test
  void aMuchSlowerRequestIsSampledDespiteTheRateLimit() {
    getsFor(1);
    finish("orders", get("k"), 1300, DONE);

    assertEquals(SlowSample.PER_KIND_AND_SECOND + 1, slow.list(STATE).size());
  }

  @Test
  void atMostTenRequestsPerSecondAreLogged() {
    for (String keyspace : List.of("orders", "reports", "missing")) {
      for (int i = 0; i < 100; i++) {
        List.of(get("k"), put("k", "v"), SCAN).forEach(each -> finish(keyspace, each, 800, DONE));
      }
    }

    assertEquals(10, logged().size());
  }

  @Test
  void aKeyspaceThatDoesNotExistIsNotNamedAndHasNoKey() {
    finish("missing", get("k"), 800, DONE);

    assertEquals(List.of(), slow.list(STATE).get(0).getKeyspacesList());
    assertFalse(slow.list(STATE).get(0).hasKey());
  }

  @Test
  void theKeysOfADroppedKeyspaceAreNotShownUnderItsSuccessorsName() {
    finish("orders", get("old"), 800, DONE);
    OperationRequest stale = request("reports", get("older"));
    accounting.runSingle(
        stale.with(stale.header().toBuilder().setKeyspaceIncarnation(7).build()),
        -800 * MILLI,
        request ->
            completedFuture(new OperationResponse(OutcomeHeader.getDefaultInstance(), DONE)));
    ClusterMetadata.Builder recreated = STATE.metadata().toBuilder();
    recreated.getKeyspacesBuilder(0).setIncarnation(3);

    assertEquals(List.of(true, false), slow.list(STATE).stream().map(SlowRequest::hasKey).toList());
    assertEquals(
        List.of(false, false),
        slow.list(new ClusterState(recreated.build())).stream().map(SlowRequest::hasKey).toList());
  }

  @Test
  void packedGetsAreOneRequestWhoseReceiptHasItsStages() {
    OperationRequest first = request("orders", get("a"));
    OutcomeHeader header =
        OutcomeHeader.newBuilder().setReceipt(Receipt.getDefaultInstance()).build();
    GetResult absent = GetResult.getDefaultInstance();
    var subpack =
        new Subpack<PackedGetsResponse>(
            PackPositions.all(2),
            stages -> {
              stages.begin(Wait.QUEUE).endAt(now + 700 * MILLI);
              now += 701 * MILLI;
              return completedFuture(PackedGetsResponse.of(header, List.of(absent, absent)));
            });

    PackedGetsResponse response =
        Await.result(
            accounting
                .chargeGets(
                    first.with(first.header().toBuilder().setWantReceipt(true).build()),
                    PackedGets.newBuilder().addKeys(text("a")).addKeys(text("b")).build(),
                    0,
                    subpack)
                .start());

    assertEquals(List.of(2), slow.list(STATE).stream().map(SlowRequest::getRows).toList());
    assertEquals(
        "queue 700.0 ms, read 1.0 ms", StageText.of(slow.list(STATE).get(0).getStagesList()));
    assertEquals(
        slow.list(STATE).get(0).getStagesList(), response.header().getReceipt().getStagesList());
  }

  private void getsFor(int seconds) {
    for (int i = 0; i < 100 * seconds; i++) {
      now += 9 * MILLI;
      finish("orders", get("k"), 600, DONE);
    }
  }

  private void finish(String keyspace, Operation operation, long millis, Outcome outcome) {
    accounting.runSingle(
        request(keyspace, operation),
        now - millis * MILLI,
        request ->
            completedFuture(new OperationResponse(OutcomeHeader.getDefaultInstance(), outcome)));
  }

  private static OperationRequest request(String keyspace, Operation operation) {
    return new OperationRequest(
        RequestContext.getDefaultInstance(),
        OperationHeader.newBuilder().setKeyspace(keyspace).build(),
        operation,
        "ann",
        Long.MAX_VALUE);
  }

  private List<String> logged() {
    return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }
}
