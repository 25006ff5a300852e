package io.capstan.server.strong.apply;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import java.util.ArrayList;
import java.util.List;

/** One log entry's changes to the {@link ExpiryIndex}. Confined to the apply thread. */
final class PendingExpiries {
  private static final byte[] NO_VALUE = {};

  private final ShardKeys keys;
  private final ExpiryIndex index;
  private final boolean repeatsExpiry;
  private final List<byte[]> removed = new ArrayList<>();
  private final List<byte[]> added = new ArrayList<>();

  PendingExpiries(ShardKeys keys, ExpiryIndex index, boolean repeatsExpiry) {
    this.keys = keys;
    this.index = index;
    this.repeatsExpiry = repeatsExpiry;
  }

  /** Moves, adds or removes the index entry of a row that is being written or deleted. */
  void replace(RowKey row, StoredRow before, StoredRow after) {
    int keyspace = row.keyspaceIncarnation();
    boolean moves = before.expiryMillis() != after.expiryMillis();
    if (before.expiryMillis() != 0) {
      byte[] key = keys.expiry(keyspace, before.expiryMillis(), row.rest()).toBytes();
      index.checksums().remove(keyspace, key, before);
      if (moves) {
        removed.add(key);
      }
    }
    if (after.expiryMillis() != 0) {
      byte[] key = keys.expiry(keyspace, after.expiryMillis(), row.rest()).toBytes();
      index.checksums().add(keyspace, key, after);
      if (moves) {
        added.add(key);
      }
      if (moves || repeatsExpiry) { // A commit or an import can store a row that has just expired.
        index.add(keyspace, after.expiryMillis());
      }
    }
  }

  /** Adds the changes in runs, because a memtable inserts a key fastest after its neighbor. */
  void addTo(RowStore.Batch batch) {
    removed.forEach(batch::delete);
    added.forEach(key -> batch.put(key, NO_VALUE));
  }
}
