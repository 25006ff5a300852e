package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.util.Sha256;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.function.LongConsumer;

/**
 * A SHA-256 hash of one shard's contents in a store snapshot. It covers the rows, the expiry index,
 * histories, idempotency keys, feeds, secondary indexes, transactions, the deduplication table and
 * the applied record, each in key order. Every key and value is prefixed with its length (4 bytes,
 * big-endian). Confined to one thread.
 */
final class ShardHash {
  private static final PageLimit PAGE = new PageLimit(1000, 1 << 20);

  private final RowStore.View view;
  private final ShardKeys keys;
  private final LongConsumer onRead;
  private final MessageDigest sha256 = Sha256.begin();
  private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);

  /** {@code onRead} receives the size of each entry, and may block or throw. */
  ShardHash(RowStore.View view, ShardKeys keys, LongConsumer onRead) {
    this.view = view;
    this.keys = keys;
    this.onRead = onRead;
  }

  Digest compute(LogPosition position) {
    long rows = addAllKeyspaces(RowKey.Kind.ROW);
    addAllKeyspaces(RowKey.Kind.EXPIRY);
    addAllKeyspaces(RowKey.Kind.HISTORY);
    addAllKeyspaces(RowKey.Kind.IDEMPOTENCY);
    addAllKeyspaces(RowKey.Kind.FEED);
    addAllKeyspaces(RowKey.Kind.INDEX);
    addAllUnder(keys.transaction(ByteString.EMPTY));
    addAllUnder(keys.sessions());
    addAllUnder(keys.applied());
    return new Digest(position, rows, ByteString.copyFrom(sha256.digest()));
  }

  /** Hashes one range per keyspace, because the keys of different shards are interleaved. */
  private long addAllKeyspaces(RowKey.Kind kind) {
    long added = 0;
    for (int keyspace : StoredKeyspaces.of(view, kind)) {
      added += addAllUnder(new RowKey(kind, keyspace, keys.shard(), ByteString.EMPTY));
    }
    return added;
  }

  private long addAllUnder(RowKey prefix) {
    long added = 0;
    for (Entry entry : view.entries(prefix, PAGE)) {
      onRead.accept(entry.bytes());
      add(entry);
      added++;
    }
    return added;
  }

  private void add(Entry entry) {
    add(entry.key());
    add(entry.value());
  }

  private void add(byte[] bytes) {
    sha256.update(length.putInt(0, bytes.length).array());
    sha256.update(bytes);
  }
}
