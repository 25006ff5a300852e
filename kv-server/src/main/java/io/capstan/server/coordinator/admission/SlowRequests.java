package io.capstan.server.coordinator.admission;

import io.capstan.protocol.SnapshotRequests;
import io.capstan.protocol.StageText;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SlowRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's slow requests: a sample in memory, and the slow request log, which has no keys.
 * Thread-safe.
 */
public final class SlowRequests {
  private static final Logger LOG = LoggerFactory.getLogger("io.capstan.slow");

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final int LINES_PER_SECOND = 10;

  private final InstantSource clock;
  private final SlowSample sample = new SlowSample();
  private volatile long thresholdNanos;

  // Guarded by this.
  private long second = Long.MIN_VALUE;
  private int lines;

  /** Creates an instance with the given {@linkplain #setThreshold threshold}. */
  public SlowRequests(Duration threshold, InstantSource clock) {
    this.thresholdNanos = threshold.toNanos();
    this.clock = clock;
  }

  /** Returns an instance for which no request is slow. */
  public static SlowRequests off() {
    return new SlowRequests(Duration.ZERO, InstantSource.fixed(Instant.EPOCH));
  }

  /** Sets the latency at which a request is slow. With zero, none is. */
  public void setThreshold(Duration threshold) {
    thresholdNanos = threshold.toNanos();
  }

  public Duration threshold() {
    return Duration.ofNanos(thresholdNanos);
  }

  /** Returns the sample, oldest first, with user names and the keys of existing keyspaces. */
  public List<SlowRequest> list(ClusterState state) {
    Set<Integer> existing =
        state.metadata().getKeyspacesList().stream()
            .map(Keyspace::getIncarnation)
            .collect(Collectors.toSet());
    return sample.list(existing::contains);
  }

  boolean isOn() {
    return thresholdNanos != 0;
  }

  boolean isSlow(long tookNanos) {
    long threshold = thresholdNanos;
    return threshold != 0 && tookNanos >= threshold;
  }

  /** Records a slow request. Its details are only asked for if it enters the sample. */
  void note(
      ClusterState state,
      OperationRequest request,
      long tookNanos,
      long nowNanos,
      Supplier<FinishedRequest> details) {
    String keyspace = request.header().getKeyspace();
    var kind =
        new SlowSample.Kind(
            state.hasKeyspace(keyspace) ? keyspace : "",
            SnapshotRequests.reportedKind(request.operation()));
    int number = sample.admit(kind, tookNanos, nowNanos);
    if (number == 0) {
      return;
    }
    FinishedRequest finished = details.get();
    SlowRequest slow = finished.describe(state, clock.millis());
    sample.add(kind, slow, finished.incarnation(state, slow));
    if (mayLog(number == 1, nowNanos)) {
      log(slow);
    }
  }

  /**
   * Limits the log, so that a generally slow cluster does not fill its disks. Half of the lines are
   * reserved for kinds of requests that have none yet in this second.
   */
  private synchronized boolean mayLog(boolean isFirstOfKind, long nowNanos) {
    if (Math.floorDiv(nowNanos, SECOND) > second) {
      second = Math.floorDiv(nowNanos, SECOND);
      lines = 0;
    }
    boolean hasRoom = lines < (isFirstOfKind ? LINES_PER_SECOND : LINES_PER_SECOND / 2);
    lines += hasRoom ? 1 : 0;
    return hasRoom;
  }

  private static void log(SlowRequest slow) {
    LOG.warn(
        "{}{} took {}{}: {}. Rows: {}, bytes: {}",
        slow.getOperation(),
        slow.getKeyspacesCount() == 0
            ? ""
            : " in keyspace " + String.join(", ", slow.getKeyspacesList()),
        StageText.millis(slow.getMicros()),
        slow.getError().isEmpty() ? "" : " and failed with " + slow.getError(),
        StageText.of(slow.getStagesList()),
        slow.getRows(),
        slow.getBytes());
  }
}
