package io.capstan.server.strong.migration;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.SliceRanges;
import io.capstan.server.storage.RowKey;
import io.capstan.v1.SliceRange;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/** The keys that a shard has changed since they were last taken, up to a limit. Thread-safe. */
final class ChangedKeys {
  private static final long BYTES_MAX = 64 << 20;
  private static final int OVERHEAD_BYTES = 128;

  private final Predicate<ByteString> mayMigrate;

  // Guarded by this.
  private Set<RowKey> keys = new HashSet<>();
  private long bytes;

  /** Ignores rows that are outside the slices whether or not their keyspace has hash tags. */
  ChangedKeys(SliceRange slices) {
    mayMigrate = SliceRanges.keyFilter(slices, false).or(SliceRanges.keyFilter(slices, true));
  }

  synchronized void add(RowKey key) {
    boolean relevant = key.kind() != RowKey.Kind.ROW || mayMigrate.test(key.rest());
    if (relevant && bytes <= BYTES_MAX && keys.add(key)) {
      bytes += OVERHEAD_BYTES + key.rest().size();
    }
  }

  /** Removes and returns the keys, or throws OVERLOADED if some did not fit. */
  synchronized Set<RowKey> take() {
    if (bytes > BYTES_MAX) {
      throw CapstanException.of(
          Failure.OVERLOADED,
          "rows change faster than the target receives them; reduce the write rate");
    }
    Set<RowKey> taken = keys;
    keys = new HashSet<>();
    bytes = 0;
    return taken;
  }
}
