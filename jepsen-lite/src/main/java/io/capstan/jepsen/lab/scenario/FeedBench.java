package io.capstan.jepsen.lab.scenario;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.bench.ClosedLoop;
import io.capstan.client.bench.Tally;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.runtime.Ticker;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The cluster, load generator and results that the rows of {@link FeedSpeedLab} share. */
record FeedBench(
    LabCluster cluster,
    LabReport report,
    boolean brief,
    List<String> problems,
    LongAdder operations) {
  static final Duration TIMEOUT = Duration.ofMinutes(1);
  static final int VALUE_BYTES = 100;
  static final long RETENTION_MILLIS = 3_600_000;
  private static final int IN_FLIGHT = 256;

  /** A number of operations and their duration. */
  record Count(long operations, long nanos) {
    Count plus(Count other) {
      return new Count(operations + other.operations, nanos + other.nanos);
    }

    double perSecond() {
      return operations * 1e9 / nanos;
    }
  }

  static CreateKeyspaceRequest.Builder strong(String name) {
    return CreateKeyspaceRequest.newBuilder().setName(name).setMode(Mode.MODE_STRONG);
  }

  AsyncKeyspace create(CreateKeyspaceRequest.Builder keyspace) {
    CapstanClient client = cluster.client();
    Keyspaces.ensure(
        client, keyspace.getName(), () -> client.admin().createKeyspace(keyspace.build()));
    return client.keyspaceAsync(keyspace.getName());
  }

  CapstanClient.Builder newClient() {
    return CapstanClient.builder().seeds(cluster.nodes().addresses());
  }

  /** Runs a closed loop until the time has passed or {@code next} returns null. */
  Count run(Supplier<@Nullable CompletionStage<?>> next, Duration time)
      throws InterruptedException {
    Ticker ticker = Ticker.system();
    long start = ticker.nanos();
    ClosedLoop loop =
        new ClosedLoop(
            () -> ticker.nanos() - start < time.toNanos() ? next.get() : null, IN_FLIGHT, ticker);
    Tally tally = loop.newTally();
    loop.start();
    if (!loop.awaitIdle(time.plus(TIMEOUT).toMillis()) || !tally.failures().isEmpty()) {
      problems.add("operations hung or failed: " + tally.failures());
    }
    operations.add(tally.latencies().count());
    return new Count(tally.latencies().count(), ticker.nanos() - start);
  }

  /** Reports a figure. A short run does not judge it, because its nodes are cold. */
  void atLeast(String name, double value, double min) {
    judge(name, value, value >= min, "below " + min);
  }

  void atMost(String name, double value, double max) {
    judge(name, value, value <= max, "above " + max);
  }

  private void judge(String name, double value, boolean met, String missed) {
    report.put(name, value);
    if (!brief && !met) {
      problems.add(name + " is " + missed);
    }
  }
}
