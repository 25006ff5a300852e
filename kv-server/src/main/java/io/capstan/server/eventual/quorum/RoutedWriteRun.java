package io.capstan.server.eventual.quorum;

import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.QuorumWrite;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ObjLongConsumer;

/**
 * A quorum write with replicas in other regions, which it reaches through relays (repair.md Q19).
 * Their hints wait for the end of the write, so that one can cover a whole region. Thread-safe.
 */
final class RoutedWriteRun extends WriteRun {
  /** The time that a relay gets in addition to two round trips. */
  private static final long RELAY_NANOS = Duration.ofMillis(200).toNanos();

  /**
   * The time allowed for distant responses. A local quorum's deadline can be shorter than a round
   * trip, and must not cause hints.
   */
  private static final long LINGER_NANOS = Duration.ofSeconds(2).toNanos();

  private final WriteRoute route;
  private final QuorumRule needed;
  private final long startNanos;
  private final long timeoutNanos;
  private final AtomicBoolean hasStoredHints = new AtomicBoolean();

  RoutedWriteRun(
      QuorumOperations owner,
      List<ReplicaWrite> rows,
      QuorumRule needed,
      WriteRoute route,
      long deadlineNanos) {
    super(owner, rows, new QuorumWrite(needed), deadlineNanos);
    this.route = route;
    this.needed = needed;
    this.startNanos = owner.now();
    this.timeoutNanos = deadlineNanos - startNanos;
  }

  @Override
  void begin(List<String> nodes) {
    super.begin(nodes);
    route.send(needed::counts);
  }

  @Override
  Replica replica(String node) {
    return owner.decorate(node, route.replica(node));
  }

  @Override
  public void sweep(long nowNanos) {
    long ageNanos = nowNanos - startNanos;
    boolean hasResponded = result().toCompletableFuture().isDone();
    if (!hasResponded || ageNanos >= LINGER_NANOS) {
      super.sweep(nowNanos);
    }
    if (!hasEnded() && (!hasResponded || owner.sharesResponses())) {
      route.bypassRelays(node -> ageNanos >= relayTimeoutNanos(node) && needed.counts(node));
    }
  }

  private long relayTimeoutNanos(String node) {
    long roundTrip = owner.roundTripNanos(node);
    return Math.min(RELAY_NANOS + 2 * roundTrip, Math.max(timeoutNanos / 2, roundTrip * 3 / 2));
  }

  @Override
  void hint(String target) {
    if (!route.isDistant(target)) {
      super.hint(target);
    }
  }

  @Override
  void onEnd() {
    if (hasStoredHints.compareAndSet(false, true)) {
      route.end(hinted()).forEach(super::hint);
    }
  }

  /** Reports each replica that has not acknowledged the write, with the write's start time. */
  void forEachUnacknowledged(ObjLongConsumer<String> action) {
    for (String node : needed.replicas()) {
      if (!hasEnded() && !isStoredOn(node)) {
        action.accept(node, startNanos);
      }
    }
  }
}
