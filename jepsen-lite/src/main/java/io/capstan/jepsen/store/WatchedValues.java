package io.capstan.jepsen.store;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The values that one process's watch has delivered, by key, including duplicates and out-of-order
 * events. The watch is restarted after the last delivered revision periodically and after a
 * failure.
 *
 * <p>Thread safety: for use by one thread; watch callbacks may run concurrently.
 */
final class WatchedValues implements AutoCloseable {
  private static final int READS_PER_WATCH = 25;

  private final Coordinator store;
  private final String prefix;
  private final Poll poll = new Poll(Ticker.system(), Duration.ofMillis(2));
  private Coordinator.@Nullable Watching watching;
  private int reads;

  // Guarded by this.
  private final Map<String, List<String>> values = new HashMap<>();
  private long reached;
  private int generation;

  WatchedValues(Coordinator store, String prefix) {
    this.store = store;
    this.prefix = prefix;
  }

  /** Returns a key's values once the watch has reached {@code revision}, or empty on timeout. */
  Optional<List<String>> of(String key, long revision, Duration limit) {
    if (watching == null || watching.hasFailed() || ++reads % READS_PER_WATCH == 0) {
      resume();
    }
    return poll.until(limit, () -> reached() >= revision)
        ? Optional.of(valuesOf(key))
        : Optional.empty();
  }

  private void resume() {
    close();
    int own;
    long from;
    synchronized (this) {
      own = ++generation;
      from = reached + 1;
    }
    watching = store.watch(prefix, from, rows -> take(own, rows));
  }

  private synchronized void take(int from, List<Coordinator.Row> rows) {
    if (from == generation) {
      for (Coordinator.Row row : rows) {
        values.computeIfAbsent(row.key(), key -> new ArrayList<>()).add(row.value());
        reached = Math.max(reached, row.revision());
      }
    }
  }

  private synchronized long reached() {
    return reached;
  }

  private synchronized List<String> valuesOf(String key) {
    return List.copyOf(values.getOrDefault(key, List.of()));
  }

  @Override
  public void close() {
    if (watching != null) {
      watching.cancel();
    }
  }
}
