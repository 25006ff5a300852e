package io.capstan.server.strong.migration;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.storage.RowKey;
import java.util.LinkedHashSet;
import java.util.Set;

/** The keys that a shard has changed since they were last taken, up to a limit. Thread-safe. */
final class ChangedKeys {
  private static final long BYTES_MAX = 64 << 20;
  private static final int OVERHEAD_BYTES = 128;

  // Guarded by this.
  private Set<RowKey> keys = new LinkedHashSet<>();
  private long bytes;

  static int heapBytes(RowKey key) {
    return OVERHEAD_BYTES + key.rest().size();
  }

  synchronized void add(RowKey key) {
    if (bytes <= BYTES_MAX && keys.add(key)) {
      bytes += heapBytes(key);
    }
  }

  synchronized int size() {
    return keys.size();
  }

  /** Removes and returns the keys, or throws OVERLOADED if some did not fit. */
  synchronized Set<RowKey> take() {
    if (bytes > BYTES_MAX) {
      throw CapstanException.of(
          Failure.OVERLOADED,
          "rows change faster than the target receives them; reduce the write rate");
    }
    Set<RowKey> taken = keys;
    keys = new LinkedHashSet<>();
    bytes = 0;
    return taken;
  }
}
