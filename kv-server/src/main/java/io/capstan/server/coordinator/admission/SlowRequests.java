package io.capstan.server.coordinator.admission;

import com.google.protobuf.TextFormat;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.v1.OperationHeader;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The slow request log, with replica latencies and receipts but no keys or values. Thread-safe. */
public final class SlowRequests {
  private static final Logger LOG = LoggerFactory.getLogger("io.capstan.slow");

  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final int PER_SECOND_MAX = 10;

  private volatile long slowNanos;
  private final Supplier<Map<String, Duration>> replicas;
  private final AtomicLong second = new AtomicLong();
  private final AtomicLong inSecond = new AtomicLong();

  /**
   * Creates the log.
   *
   * @param slow the latency at which a request is logged, or zero to disable the log
   * @param replicas supplies the recent response times of EVENTUAL replicas, by node
   */
  public SlowRequests(Duration slow, Supplier<Map<String, Duration>> replicas) {
    this.replicas = replicas;
    setThreshold(slow);
  }

  /** Sets the latency at which a request is slow. Zero disables the log. */
  public void setThreshold(Duration slow) {
    slowNanos = slow.isZero() ? Long.MAX_VALUE : slow.toNanos();
  }

  /** Logs a completed request if it was slow. Both times must come from the same ticker. */
  void note(OperationRequest request, OperationResponse response, long began, long ended) {
    if (ended - began < slowNanos || !tryAcquire(ended)) {
      return;
    }
    OperationHeader header = request.header();
    LOG.warn(
        "{} in keyspace {} took {} ms{}. Slowest replica responses in the last 10 s: {}{}",
        SnapshotRequests.reportedKind(request.operation()).name().toLowerCase(Locale.ROOT),
        header.getKeyspace(),
        millis(Duration.ofNanos(ended - began)),
        response.outcome().hasError()
            ? " and failed: " + response.outcome().getError().getMessage()
            : "",
        replicas.get().entrySet().stream()
            .sorted(Map.Entry.<String, Duration>comparingByValue().reversed())
            .map(each -> each.getKey() + " " + millis(each.getValue()) + " ms")
            .collect(Collectors.joining(", ")),
        response.header().hasReceipt()
            ? ". Receipt: "
                + TextFormat.printer()
                    .emittingSingleLine(true)
                    .printToString(response.header().getReceipt())
            : "");
  }

  /** Rate-limits the log so that a generally slow cluster does not fill its disks. */
  private boolean tryAcquire(long now) {
    long current = now / SECOND;
    if (second.getAndSet(current) != current) {
      inSecond.set(0);
    }
    return inSecond.incrementAndGet() <= PER_SECOND_MAX;
  }

  private static long millis(Duration duration) {
    return duration.toMillis();
  }
}
