package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Operations on all key ranges that belong to one shard. */
public final class ShardContents {
  private ShardContents() {}

  /**
   * Returns the prefixes of all of a shard's keys, in key order: rows, client sessions, the applied
   * record, the expiry index, histories, idempotency keys, transactions, feeds and secondary
   * indexes.
   */
  public static List<RowKey> prefixes(RowStore.View view, ShardKeys keys) {
    return prefixes(kind -> StoredKeyspaces.of(view, kind), keys);
  }

  private static List<RowKey> prefixes(Function<Kind, List<Integer>> keyspaces, ShardKeys keys) {
    List<RowKey> prefixes = new ArrayList<>();
    for (int keyspace : keyspaces.apply(Kind.ROW)) {
      prefixes.add(keys.row(keyspace, ByteString.EMPTY));
    }
    prefixes.add(keys.sessions());
    prefixes.add(keys.applied());
    for (int keyspace : keyspaces.apply(Kind.EXPIRY)) {
      prefixes.add(keys.expiries(keyspace));
    }
    for (int keyspace : keyspaces.apply(Kind.HISTORY)) {
      prefixes.add(keys.history(keyspace, ByteString.EMPTY));
    }
    for (int keyspace : keyspaces.apply(Kind.IDEMPOTENCY)) {
      prefixes.add(keys.idempotency(keyspace));
    }
    prefixes.add(keys.transaction(ByteString.EMPTY));
    for (int keyspace : keyspaces.apply(Kind.FEED)) {
      prefixes.add(keys.feed(keyspace));
    }
    for (int keyspace : keyspaces.apply(Kind.INDEX)) {
      prefixes.add(keys.indexes(keyspace));
    }
    return prefixes;
  }

  /**
   * Estimates the shard's size in the given keyspaces. Finding the keyspaces in the store would
   * step over the tombstones of all expired rows.
   */
  public static long diskBytes(RowStore store, ShardKeys keys, List<Integer> keyspaces) {
    return store.diskBytes(prefixes(kind -> keyspaces, keys));
  }

  /** Deletes all of a shard's data and flushes the store. */
  public static void remove(RowStore store, ShardKeys keys) {
    RowStore.Batch all = new RowStore.Batch();
    try (RowStore.View view = store.snapshot()) {
      for (RowKey prefix : prefixes(view, keys)) {
        all.deleteRange(prefix.toBytes(), prefix.toPrefixEndBytes());
      }
    }
    store.write(all);
    store.flush();
  }
}
