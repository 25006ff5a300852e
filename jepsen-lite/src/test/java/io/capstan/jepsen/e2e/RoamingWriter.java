package io.capstan.jepsen.e2e;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Randoms;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/**
 * A sequential writer that picks a random node for each request. Each step checks that a key has
 * its last acknowledged value, and then writes that key. No other client writes its keys.
 *
 * <p>Thread safety: one thread runs the writer; other threads may read its counters.
 */
final class RoamingWriter implements Runnable {
  private static final int KEYS = 20;
  private static final int KINDS = 10;

  private final String name;
  private final List<Endpoint> endpoints;
  private final RandomGenerator random;
  private final Map<String, Optional<String>> expected = new HashMap<>();
  private final Set<String> unsure = new HashSet<>();
  private volatile boolean ended;
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicInteger superseded = new AtomicInteger();
  private final AtomicInteger refused = new AtomicInteger();
  private final AtomicInteger unknown = new AtomicInteger();

  /** A keyspace accessed through one node. */
  interface Endpoint {
    Optional<String> get(String key);

    /** Writes a value, with a TTL if {@code brief}. Returns true if the write was superseded. */
    boolean put(String key, String value, boolean brief);

    /** Deletes a key. Returns true if the delete was superseded. */
    boolean delete(String key);
  }

  RoamingWriter(String name, List<Endpoint> endpoints, long seed) {
    this.name = name;
    this.endpoints = List.copyOf(endpoints);
    this.random = Randoms.seeded(seed);
  }

  @Override
  public void run() {
    for (int step = 0; !ended; step++) {
      String key = name + "-" + random.nextInt(KEYS);
      check(key);
      write(key, name + "-value-" + step);
    }
  }

  void end() {
    ended = true;
  }

  /** Returns the expected value of each key whose last write has a known outcome. */
  Map<String, Optional<String>> expected() {
    Map<String, Optional<String>> known = new HashMap<>(expected);
    known.keySet().removeAll(unsure);
    return known;
  }

  int acknowledged() {
    return acknowledged.get();
  }

  private Endpoint randomEndpoint() {
    return endpoints.get(random.nextInt(endpoints.size()));
  }

  private void check(String key) {
    if (unsure.contains(key)) {
      return;
    }
    try {
      Optional<String> found = randomEndpoint().get(key);
      Optional<String> wanted = expected.getOrDefault(key, Optional.empty());
      if (!found.equals(wanted)) {
        throw new AssertionError("%s: %s instead of %s".formatted(key, found, wanted));
      }
    } catch (CapstanException refusal) {
      refused.incrementAndGet();
    }
  }

  private void write(String key, String value) {
    int kind = random.nextInt(KINDS);
    try {
      boolean later =
          kind == 0 ? randomEndpoint().delete(key) : randomEndpoint().put(key, value, kind == 1);
      if (later) {
        superseded.incrementAndGet();
      } else {
        acknowledged.incrementAndGet();
        unsure.remove(key);
        expected.put(key, kind == 0 ? Optional.empty() : Optional.of(value));
      }
    } catch (CapstanException refusal) {
      if (refusal.failure().definite()) {
        refused.incrementAndGet();
      } else {
        unknown.incrementAndGet();
        unsure.add(key);
      }
    }
  }

  @Override
  public String toString() {
    return "%s: %s acknowledged, %s superseded, %s refused, %s unknown"
        .formatted(name, acknowledged, superseded, refused, unknown);
  }
}
