package io.capstan.sim;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Messages between nodes and clients: late, lost, twice, and in another order than they were sent
 * in. Cut, it lets nothing pass between two groups.
 */
final class Network {
  /** How many messages of a thousand arrive twice while all is well. */
  static final int TWICE_USUAL = 2;

  private static final int PER_MILLE = 1000;
  private static final long NANOS_MIN = 50_000;
  private static final int USUAL_NANOS = 1_000_000;
  private static final int SLOW_NANOS = 50_000_000;
  private static final int SLOWEST_NANOS = 1_500_000_000;

  /** Until nodes notice that they cannot reach each other, and that they can again. */
  private static final long LOST_NANOS = Duration.ofSeconds(1).toNanos();

  private static final long FOUND_NANOS = Duration.ofMillis(200).toNanos();

  private final Events events;
  private final RandomGenerator random;
  private final Map<String, Long> changedNanos = new HashMap<>();
  private Set<String> apart = Set.of();
  private int lostPerMille;
  private int twicePerMille = TWICE_USUAL;

  Network(Events events, RandomGenerator random) {
    this.events = events;
    this.random = random;
  }

  /** From now on nothing passes between these and all others; none: everything passes. */
  void cut(Set<String> group) {
    for (String node : apart) {
      changedNanos.put(node, events.nowNanos());
    }
    for (String node : group) {
      changedNanos.put(node, events.nowNanos());
    }
    apart = Set.copyOf(group);
  }

  /** How many messages of a thousand get lost, and how many arrive twice. */
  void disturb(int lost, int twice) {
    lostPerMille = lost;
    twicePerMille = twice;
  }

  /** Whether it is cut anywhere. */
  boolean isCut() {
    return !apart.isEmpty();
  }

  boolean isDisturbed() {
    return lostPerMille > 0 || twicePerMille > TWICE_USUAL;
  }

  boolean isCut(String a, String b) {
    return apart.contains(a) != apart.contains(b);
  }

  /** Whether a node takes another one for reachable, by what it has noticed so far. */
  boolean seemsReachable(String from, String to) {
    long changed = Math.max(changedNanos.getOrDefault(from, 0L), changedNanos.getOrDefault(to, 0L));
    long since = events.nowNanos() - changed;
    return isCut(from, to) ? since < LOST_NANOS : changed == 0 || since >= FOUND_NANOS;
  }

  /** Sends something, which arrives once or never. */
  void sendOnce(String from, String to, Runnable arrival) {
    if (random.nextInt(PER_MILLE) >= lostPerMille) {
      deliver(from, to, arrival);
    }
  }

  /** The same of what may arrive twice. */
  void send(String from, String to, Runnable arrival) {
    sendOnce(from, to, arrival);
    if (random.nextInt(PER_MILLE) < twicePerMille) {
      deliver(from, to, arrival);
    }
  }

  private void deliver(String from, String to, Runnable arrival) {
    events.after(
        delayNanos(),
        () -> {
          if (!isCut(from, to)) {
            arrival.run();
          }
        });
  }

  private long delayNanos() {
    int kind = random.nextInt(PER_MILLE);
    int most = kind < 900 ? USUAL_NANOS : kind < 995 ? SLOW_NANOS : SLOWEST_NANOS;
    return NANOS_MIN + random.nextInt(most);
  }
}
