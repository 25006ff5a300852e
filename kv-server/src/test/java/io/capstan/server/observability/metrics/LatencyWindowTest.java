package io.capstan.server.observability.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.diagnosis.LatencyRow;
import io.capstan.error.Failure;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LatencyWindowTest {
  private final AtomicLong nanos = new AtomicLong();
  private final Metrics metrics = new Metrics();
  private final LatencyWindow window = metrics.newLatencyWindow(nanos::get);
  private final List<Keyspace> keyspaces =
      new ArrayList<>(
          List.of(
              Keyspace.newBuilder().setName("orders").setMode(Mode.MODE_STRONG).build(),
              Keyspace.newBuilder()
                  .setName("carts")
                  .setMode(Mode.MODE_EVENTUAL)
                  .setOptions(KeyspaceOptions.newBuilder().setReadQuorum(Quorum.QUORUM_ONE))
                  .build()));

  @AfterEach
  void close() {
    metrics.close();
  }

  @Test
  void requestsAreListedByTheLevelAndQuorumThatApplied() {
    done(KindCase.GET, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_UNSPECIFIED, "orders");
    done(KindCase.GET, Level.LEVEL_SESSION, Quorum.QUORUM_UNSPECIFIED, "orders");
    done(KindCase.GET, Level.LEVEL_STRONG, Quorum.QUORUM_UNSPECIFIED, "orders");
    done(KindCase.PUT, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_UNSPECIFIED, "orders");
    done(KindCase.GET, Level.LEVEL_EVENTUAL, Quorum.QUORUM_UNSPECIFIED, "carts");
    done(KindCase.PUT, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_UNSPECIFIED, "carts");
    done(KindCase.PUT, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_LOCAL_MAJORITY, "carts");
    done(KindCase.OPEN_SESSION, Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_UNSPECIFIED, "");
    assertEquals(
        List.of(
            "carts get [eventual, quorum one] 1",
            "carts put [quorum local-majority] 1",
            "carts put [quorum majority] 1",
            "orders get [session] 2",
            "orders get [strong] 1",
            "orders put [] 1"),
        rows().stream()
            .map(r ->
                "%s %s [%s] %d".formatted(r.keyspace(), r.operation(), r.level(), r.requests()))
            .toList());
  }

  @Test
  void everyKindOfOperationCanBeReported() {
    for (KindCase kind : KindCase.values()) {
      done(kind, Level.UNRECOGNIZED, Quorum.UNRECOGNIZED, "carts");
    }
    assertEquals(KindCase.values().length, rows().size());
  }

  @Test
  void theRowsOfSeveralNodesAreCombined() {
    put("orders", 300, 98);
    pass(20);
    put("orders", 40_000, 2);
    assertEquals(
        List.of(new LatencyRow("orders", "put", "", 200, 10, 1_094, 320, 40_960)),
        LatencyRow.of(List.of(status(), status())));
  }

  @Test
  void aPercentileIsAtMostAQuarterTooHigh() {
    for (long micros = 4; micros < 100_000_000; micros += micros / 7 + 1) {
      var histogram = new LatencyHistogram();
      histogram.add(micros * 1_000, 1);
      long bound = histogram.read(false).getRequestsMap().keySet().iterator().next();
      assertTrue(bound > micros && bound <= 1.25 * micros, micros + " is in bucket " + bound);
    }
  }

  @Test
  void requestsLeaveTheWindowButNotTheMetrics() {
    put("orders", 300, 1);
    pass(60);
    assertEquals(1, rows().size());
    pass(15);
    assertEquals(List.of(), rows());
    put("orders", Long.MAX_VALUE / 2_000, 1);
    assertEquals(1, rows().get(0).requests());
    assertEquals(2, metrics.requests().get(0).getRequests());
  }

  @Test
  void keyspacesBeyondTheLabelLimitKeepTheirNames() {
    for (int i = 0; i < 200; i++) {
      keyspaces.add(Keyspace.newBuilder().setName("k" + i).build());
      put("k" + i, 300, 1);
    }
    assertEquals(200, rows().size());
    assertEquals(KeyspaceLabels.KEYSPACES_MAX + 1, metrics.requests().size());
  }

  @Test
  void onlyFailuresOfTheClusterCountAsErrors() {
    for (Failure failure :
        List.of(Failure.OVERLOADED, Failure.INVALID_ARGUMENT, Failure.NOT_LEADER)) {
      metrics
          .newClientMeters("orders"::equals)
          .begin(FrontEnd.PIPELINE, ClientRequest.Kind.SHORT)
          .describe(KindCase.PUT, OperationHeader.newBuilder().setKeyspace("orders").build())
          .answered(failure);
    }
    assertEquals(1, metrics.requests().get(0).getErrors());
  }

  private void done(KindCase operation, Level level, Quorum quorum, String keyspace) {
    metrics.requestsDone(operation, level, quorum, keyspace, 1_000, 1);
  }

  private void put(String keyspace, long micros, int count) {
    metrics.requestsDone(
        KindCase.PUT,
        Level.LEVEL_UNSPECIFIED,
        Quorum.QUORUM_UNSPECIFIED,
        keyspace,
        1_000 * micros,
        count);
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nanos.addAndGet(Duration.ofSeconds(1).toNanos());
      window.advanceIfDue();
    }
  }

  private GetNodeStatusResponse status() {
    return GetNodeStatusResponse.newBuilder().setLatencies(window.report(keyspaces)).build();
  }

  private List<LatencyRow> rows() {
    return LatencyRow.of(List.of(status()));
  }
}
