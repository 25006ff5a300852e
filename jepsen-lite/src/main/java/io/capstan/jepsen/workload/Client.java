package io.capstan.jepsen.workload;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The source of keys and values for one client. Keys are shared within the client's group and
 * retired after a fixed number of requests. Values are unique across clients. Not thread-safe.
 */
final class Client {
  /** The size of each client's range of values. */
  private static final long VALUES = 1_000_000;

  private final int number;
  private final Shape shape;
  private final RandomGenerator random;
  private final List<String> activeKeys = new ArrayList<>();
  private final Map<String, Integer> requestCounts = new HashMap<>();
  private final Map<String, String> written = new HashMap<>();
  private int keys;
  private long values;

  Client(int number, Shape shape, RandomGenerator random) {
    this.number = number;
    this.shape = shape;
    this.random = random;
  }

  String nextKey() {
    while (activeKeys.size() < shape.keysAtOnce()) {
      activeKeys.add("k" + number / Shape.CLIENTS_PER_KEY + "-" + keys++);
    }
    int index = random.nextInt(activeKeys.size());
    String key = activeKeys.get(index);
    if (requestCounts.merge(key, 1, Integer::sum) == shape.operationsPerClient()) {
      activeKeys.remove(index);
    }
    return key;
  }

  /** Returns a value that is unique in the run. */
  String nextValue() {
    return Long.toString(number * VALUES + ++values);
  }

  /** Returns a unique value and records it as this client's last write to the key. */
  String valueFor(String key) {
    String value = nextValue();
    written.put(key, value);
    return value;
  }

  /** Returns the value that this client last tried to write to the key, or null if none. */
  @Nullable String lastWritten(String key) {
    return written.get(key);
  }

  boolean choosesRead() {
    return random.nextDouble() < shape.readShare();
  }

  /** Returns true with probability {@code 1 / times}. */
  boolean onceIn(int times) {
    return random.nextInt(times) == 0;
  }

  <T> T anyOf(List<T> candidates) {
    return candidates.get(random.nextInt(candidates.size()));
  }
}
