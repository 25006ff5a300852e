package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.IndexHead;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.core.index.IndexKeys;
import io.capstan.server.core.index.KeyspaceIndexes;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The in-memory mirror of a shard's stored index heads. Confined to the apply thread, except for
 * {@link #heads}.
 */
final class ShardIndexes {
  private final ShardKeys keys;
  private final Map<Integer, KeyspaceIndexes> keyspaces = new HashMap<>();
  private final Map<Integer, IndexHead> heads = new ConcurrentSkipListMap<>();

  ShardIndexes(ShardKeys keys) {
    this.keys = keys;
  }

  void restore(RowStore.View view) {
    keyspaces.clear();
    heads.clear();
    for (int keyspace : StoredKeyspaces.of(view, RowKey.Kind.INDEX)) {
      IndexHead head = IndexHeads.read(new StoredRecords(view, keys.indexes(keyspace)));
      if (head != null) {
        put(keyspace, KeyspaceIndexes.of(head));
      }
    }
  }

  /** Returns the heads by keyspace. They are never ahead of the store. */
  Map<Integer, IndexHead> heads() {
    return Collections.unmodifiableMap(heads);
  }

  KeyspaceIndexes of(int keyspace) {
    return keyspaces.isEmpty()
        ? KeyspaceIndexes.NONE
        : keyspaces.getOrDefault(keyspace, KeyspaceIndexes.NONE);
  }

  void put(int keyspace, KeyspaceIndexes indexes) {
    keyspaces.put(keyspace, indexes);
    heads.put(keyspace, indexes.head());
  }

  void remove(int keyspace) {
    keyspaces.remove(keyspace);
    heads.remove(keyspace);
  }

  /**
   * Makes a keyspace's builds visit the rows from a key on again. It must precede the ingestion of
   * those rows, so that no view has them together with a ready index. Idempotent.
   */
  void rewind(RowStore store, int keyspace, ByteString firstKey) {
    KeyspaceIndexes indexes = of(keyspace);
    if (!indexes.isEmpty()) {
      IndexHead head = IndexHeads.rewound(indexes.head(), firstKey);
      byte[] key = keys.index(keyspace, IndexKeys.HEAD).toBytes();
      store.write(new RowStore.Batch().put(key, RecordCodec.encode(key, head)));
      // An ingestion is durable at once. An earlier build step must not find its rows in a replay.
      store.flush();
      put(keyspace, new KeyspaceIndexes(head, indexes.extractors()));
    }
  }
}
