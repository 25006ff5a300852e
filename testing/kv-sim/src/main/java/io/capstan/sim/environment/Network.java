package io.capstan.sim.environment;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongBiFunction;
import java.util.random.RandomGenerator;

/**
 * A simulated network that delays, drops, duplicates and reorders messages between nodes and
 * clients. A partition blocks all messages between two groups.
 */
public final class Network {
  /** The duplication rate without faults, per thousand messages. */
  public static final int TWICE_USUAL = 2;

  private static final int PER_MILLE = 1000;
  private static final long NANOS_MIN = 50_000;
  private static final int USUAL_NANOS = 1_000_000;
  private static final int SLOW_NANOS = 50_000_000;
  private static final int SLOWEST_NANOS = 1_500_000_000;
  private static final int CONGESTED_NANOS = 300_000_000;

  /** The delays until nodes detect a partition and its end. */
  private static final long LOST_NANOS = Duration.ofSeconds(1).toNanos();

  private static final long FOUND_NANOS = Duration.ofMillis(200).toNanos();

  private final Events events;
  private final RandomGenerator random;
  private final Map<String, Long> changedNanos = new HashMap<>();
  private Set<String> partitioned = Set.of();
  private String congested = "";
  private ToLongBiFunction<String, String> distanceNanos = (from, to) -> 0;
  private long steadyNanos;
  private int lostPerMille;
  private int twicePerMille = TWICE_USUAL;

  public Network(Events events, RandomGenerator random) {
    this.events = events;
    this.random = random;
  }

  /** Partitions the group from all other nodes. An empty group heals the network. */
  public void cut(Set<String> group) {
    for (String node : partitioned) {
      changedNanos.put(node, events.nowNanos());
    }
    for (String node : group) {
      changedNanos.put(node, events.nowNanos());
    }
    partitioned = Set.copyOf(group);
  }

  /** Sets the loss and duplication rates, per thousand messages. */
  public void disturb(int lost, int twice) {
    lostPerMille = lost;
    twicePerMille = twice;
  }

  /**
   * Delays a third of a node's messages so long that whole requests overtake them. An empty name
   * ends that.
   */
  public void congest(String node) {
    congested = node;
  }

  /** Delays all messages equally, for measurements of throughput. */
  public void steady(Duration delay) {
    steadyNanos = delay.toNanos();
  }

  /** Adds a delay that depends on the sender and the receiver to each message. */
  public void spread(ToLongBiFunction<String, String> oneWayNanos) {
    distanceNanos = oneWayNanos;
  }

  public boolean isCut() {
    return !partitioned.isEmpty();
  }

  public boolean isDisturbed() {
    return lostPerMille > 0 || twicePerMille > TWICE_USUAL;
  }

  public boolean isCut(String a, String b) {
    return partitioned.contains(a) != partitioned.contains(b);
  }

  /** Returns true if one node considers another reachable, allowing for detection delays. */
  public boolean seemsReachable(String from, String to) {
    long changed = Math.max(changedNanos.getOrDefault(from, 0L), changedNanos.getOrDefault(to, 0L));
    long since = events.nowNanos() - changed;
    return isCut(from, to) ? since < LOST_NANOS : changed == 0 || since >= FOUND_NANOS;
  }

  /** Sends a message that is delivered at most once. */
  public void sendOnce(String from, String to, Runnable arrival) {
    if (random.nextInt(PER_MILLE) >= lostPerMille) {
      deliver(from, to, arrival);
    }
  }

  /** Sends a message that may be lost or duplicated. */
  public void send(String from, String to, Runnable arrival) {
    sendOnce(from, to, arrival);
    if (random.nextInt(PER_MILLE) < twicePerMille) {
      deliver(from, to, arrival);
    }
  }

  private void deliver(String from, String to, Runnable arrival) {
    events.after(
        from.equals(congested) && random.nextInt(3) == 0
            ? random.nextInt(CONGESTED_NANOS)
            : delayNanos() + distanceNanos.applyAsLong(from, to),
        () -> {
          if (!isCut(from, to)) {
            arrival.run();
          }
        });
  }

  private long delayNanos() {
    if (steadyNanos > 0) {
      return steadyNanos;
    }
    int kind = random.nextInt(PER_MILLE);
    int most = kind < 900 ? USUAL_NANOS : kind < 995 ? SLOW_NANOS : SLOWEST_NANOS;
    return NANOS_MIN + random.nextInt(most);
  }
}
