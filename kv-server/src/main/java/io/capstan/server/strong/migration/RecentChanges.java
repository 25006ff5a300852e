package io.capstan.server.strong.migration;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.SliceRanges;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.v1.Migration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The migrating keys that a replica of the source has changed most recently. Every replica tracks
 * them, so that a new leader knows what has changed since the target's bookmark. Thread-safe.
 */
final class RecentChanges implements AutoCloseable {
  /** About 100,000 keys. A bookmark usually lags by one chunk. */
  static final long BYTES_MAX = 16 << 20;

  final long migration;
  final ShardApplier source;
  private final Predicate<ByteString> mayMigrate;

  /** For each key, the index of the entry before its last change. Oldest first. */
  private final Map<RowKey, Long> changedAfter = new LinkedHashMap<>();

  private long bytes;

  /** All changes after this index are known. */
  private long knownAfter;

  private @Nullable ChangedKeys subscriber;
  private boolean closed;

  /** Ignores rows that are outside the slices whether or not their keyspace has hash tags. */
  private RecentChanges(Migration migration, ShardApplier source) {
    this.migration = migration.getId();
    this.source = source;
    this.mayMigrate =
        SliceRanges.keyFilter(migration.getSlices(), false)
            .or(SliceRanges.keyFilter(migration.getSlices(), true));
  }

  /** Starts tracking a replica, whose previous tracker must be closed. */
  static RecentChanges track(Migration migration, ShardApplier source) {
    RecentChanges changes = new RecentChanges(migration, source);
    source.setChangeListener(changes::add);
    // The listener sees every entry that is not in the view.
    try (RowStore.View view = source.snapshot()) {
      AppliedRecords.read(view, new ShardKeys(migration.getSource()))
          .ifPresent(applied -> changes.forgetUpTo(applied.getIndex()));
    } catch (StoreException | StoreClosedException e) {
      changes.forgetUpTo(source.recorded().index() + 1);
    }
    return changes;
  }

  private synchronized void add(RowKey key) {
    if (key.kind() == RowKey.Kind.ROW && !mayMigrate.test(key.rest())) {
      return;
    }
    if (subscriber != null) {
      subscriber.add(key);
    }
    bytes += changedAfter.remove(key) == null ? ChangedKeys.heapBytes(key) : 0;
    changedAfter.put(key, source.recorded().index()); // The applier advances after this call.
    while (bytes > BYTES_MAX) {
      Map.Entry<RowKey, Long> oldest = changedAfter.entrySet().iterator().next();
      forgetUpTo(oldest.getValue() + 1);
      bytes -= ChangedKeys.heapBytes(oldest.getKey());
      changedAfter.remove(oldest.getKey());
    }
  }

  private synchronized void forgetUpTo(long index) {
    knownAfter = Math.max(knownAfter, index);
  }

  /** Passes all future changes to the given set, or to none. */
  synchronized void subscribe(@Nullable ChangedKeys keys) {
    subscriber = keys;
  }

  /** Adds the keys that have changed after a recorded entry. Returns false if some are unknown. */
  synchronized boolean replay(long index, ChangedKeys keys) {
    changedAfter.forEach((key, after) -> {
      if (after >= index) {
        keys.add(key);
      }
    });
    return index >= knownAfter;
  }

  /** Throws if the subscriber may have missed changes. */
  synchronized void requireOpen() {
    if (closed) {
      throw CapstanException.of(Failure.UNAVAILABLE, "this replica no longer tracks the migration");
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    changedAfter.clear();
    bytes = 0;
    source.setChangeListener(null);
  }
}
