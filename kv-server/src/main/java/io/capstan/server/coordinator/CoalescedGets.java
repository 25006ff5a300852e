package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Flushes;
import io.capstan.server.core.Row;
import io.capstan.server.replication.log.ReadPoint;
import io.capstan.server.replication.rows.RowReader;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Lets STRONG gets of one key share a lookup, when one thread answers them together ({@link
 * Flushes}). The gets of a hot key all go to the leader, so they cannot be spread.
 *
 * <p>A get takes a row that was looked up under its own log index or a later one. That row has
 * every write that was acknowledged before the get began, which is all that its own lookup would
 * promise. Nothing is kept when the thread's series ends.
 *
 * <p>Thread safety: safe for use by several threads; each has its own lookups.
 */
final class CoalescedGets {
  private final ThreadLocal<Lookups> ofThread = ThreadLocal.withInitial(Lookups::new);
  private final LongAdder coalesced = new LongAdder();

  private record Key(RowReader shard, int incarnation, ByteString key) {}

  private record Lookup(long index, @Nullable Row row) {}

  private static final class Lookups {
    final Map<Key, Lookup> byKey = new HashMap<>();
    final Runnable forget = byKey::clear;
  }

  /** The row of a key at this point or later; null for none. */
  @Nullable Row get(RowReader shard, int incarnation, ByteString key, ReadPoint point) {
    if (point.path() == ReadPoint.Path.LOCAL) {
      // Its staleness bound may be that of a later index than its own.
      return shard.get(incarnation, key);
    }
    Lookups lookups = ofThread.get();
    Key wanted = new Key(shard, incarnation, key);
    Lookup earlier = lookups.byKey.get(wanted);
    if (earlier != null && earlier.index() >= point.index()) {
      coalesced.increment();
      return earlier.row();
    }
    Row row = shard.get(incarnation, key);
    lookups.byKey.put(wanted, new Lookup(point.index(), row));
    Flushes.soon(lookups.forget);
    return row;
  }

  /** How many gets had no lookup of their own. */
  long coalesced() {
    return coalesced.sum();
  }
}
