package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Flushes;
import io.capstan.server.core.Row;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.request.ReadPoint;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Coalescing of STRONG gets for the same key that one thread serves in one batch ({@link Flushes}).
 * All gets of a hot key go to the leader, so their load cannot be spread over replicas.
 *
 * <p>A get reuses a row only if it was looked up at the get's own log index or later. Such a row
 * reflects every write acknowledged before the get began, which is all that a separate lookup would
 * guarantee. The cache is cleared at the end of the batch. An absent row is not cached, because it
 * may have expired under the lock of a transaction that renews it.
 *
 * <p>Thread-safe. Each thread has its own cache.
 */
final class CoalescedGets {
  private final ThreadLocal<Lookups> perThread = ThreadLocal.withInitial(Lookups::new);
  private final LongAdder coalesced = new LongAdder();

  private record Key(RowReader shard, int incarnation, ByteString key) {}

  private record Lookup(long index, Row row) {}

  private static final class Lookups {
    final Map<Key, Lookup> byKey = new HashMap<>();
    final Runnable forget = byKey::clear;
  }

  /** Returns the key's row as of the read point or later, or null if there is none. */
  @Nullable Row get(RowReader shard, int incarnation, ByteString key, ReadPoint point) {
    if (point.path() == ReadPoint.Path.LOCAL) {
      // A local read's staleness bound may refer to a later index than its read point.
      return shard.get(incarnation, key);
    }
    Lookups lookups = perThread.get();
    Key wanted = new Key(shard, incarnation, key);
    Lookup earlier = lookups.byKey.get(wanted);
    if (earlier != null && earlier.index() >= point.index()) {
      coalesced.increment();
      return earlier.row();
    }
    Row row = shard.get(incarnation, key);
    if (row != null) {
      lookups.byKey.put(wanted, new Lookup(point.index(), row));
      Flushes.soon(lookups.forget);
    }
    return row;
  }

  long coalesced() {
    return coalesced.sum();
  }
}
