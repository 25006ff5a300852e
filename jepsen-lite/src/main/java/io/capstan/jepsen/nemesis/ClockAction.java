package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.store.NodeClock;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A fault that makes one node's wall clock jump or drift. It is verified through the clock skew
 * that the node reports. Not thread-safe.
 */
final class ClockAction implements Action {
  private static final Duration DRIFT_STEP = Duration.ofMillis(100);
  private static final int TRIES = 3;

  private final Ticker ticker;
  private final String node;
  private final NodeClock clock;
  private final Duration jump;
  private final boolean drifts;
  private long injectedNanos;
  private Duration set = Duration.ZERO;
  private OptionalLong effectiveSince = OptionalLong.empty();
  private OptionalLong healed = OptionalLong.empty();

  /** Creates a jump by {@code jump}, or a drift by {@code jump} per second. */
  ClockAction(Ticker ticker, String node, NodeClock clock, Duration jump, boolean drifts) {
    this.ticker = ticker;
    this.node = node;
    this.clock = clock;
    this.jump = jump;
    this.drifts = drifts;
  }

  @Override
  public String what() {
    String how = drifts ? " drifts by " + jump.toMillis() + " ms per second" : " jumps by " + jump;
    return "the clock of " + node + how;
  }

  @Override
  public Set<String> nodes() {
    return Set.of(node);
  }

  @Override
  public void inject() {
    injectedNanos = ticker.nanos();
    set(drifts ? Duration.ZERO : jump);
  }

  private void set(Duration offset) {
    set = offset;
    clock.set(offset);
  }

  /** Returns when the node first reported a skew of at least half the intended offset. */
  @Override
  public OptionalLong activeSince() {
    if (!observed().filter(this::isSkewed).isPresent()) {
      return OptionalLong.empty();
    } else if (effectiveSince.isEmpty()) {
      effectiveSince = OptionalLong.of(ticker.nanos());
    }
    return effectiveSince;
  }

  /**
   * Returns true if the reported skew is at least half the intended offset. For a drift, that
   * offset is at least {@code jump} and grows over time.
   */
  private boolean isSkewed(Duration ahead) {
    Duration wanted = set.abs().compareTo(jump.abs()) > 0 ? set : jump;
    return Long.signum(ahead.toMillis()) == Long.signum(jump.toMillis())
        && ahead.abs().compareTo(wanted.abs().dividedBy(2)) >= 0;
  }

  /**
   * Returns the reported skew. Retries once the fault has taken effect, because a timeout on a busy
   * node does not mean that its clock is correct again.
   */
  private Optional<Duration> observed() {
    Optional<Duration> observed = clock.observed();
    for (int more = 1; observed.isEmpty() && effectiveSince.isPresent() && more < TRIES; more++) {
      observed = clock.observed();
    }
    return observed;
  }

  @Override
  public void advance() {
    if (!drifts) {
      return;
    }
    double seconds = (ticker.nanos() - injectedNanos) / 1e9;
    Duration offset = Duration.ofMillis((long) (jump.toMillis() * seconds));
    if (offset.minus(set).abs().compareTo(DRIFT_STEP) >= 0) {
      set(offset);
    }
  }

  @Override
  public void end() {
    set(Duration.ZERO);
  }

  @Override
  public OptionalLong healedSince() {
    boolean corrected =
        clock
            .observed()
            .filter(ahead -> ahead.abs().compareTo(jump.abs().dividedBy(2)) < 0)
            .isPresent();
    if (corrected && healed.isEmpty()) {
      healed = OptionalLong.of(ticker.nanos());
    }
    return healed;
  }

  @Override
  public String evidence() {
    return "the node reports clock skew relative to the others";
  }
}
