package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.capstan.server.core.history.Records;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The records of one kind, keyspace and shard, read from a store snapshot. */
public record StoredRecords(RowStore.View view, RowKey prefix) implements Records {
  private static final long STEP_BYTES = 1 << 20;

  /** Creates a view of a keyspace's history records. */
  public StoredRecords(RowStore.View view, ShardKeys keys, int keyspace) {
    this(view, keys.history(keyspace, ByteString.EMPTY));
  }

  byte[] diskKey(ByteString key) {
    return new RowKey(prefix.kind(), prefix.keyspaceIncarnation(), prefix.shard(), key).toBytes();
  }

  @Override
  public <M extends MessageLite> @Nullable M get(ByteString key, Parser<M> parser) {
    byte[] diskKey = diskKey(key);
    byte[] value = view.get(diskKey);
    return value == null ? null : RecordCodec.decode(diskKey, value, parser);
  }

  @Override
  public <M extends MessageLite> Iterable<Keyed<M>> scan(
      ByteString from, ByteString to, int step, Parser<M> parser) {
    byte[] first = diskKey(from);
    byte[] end = diskKey(to);
    if (Arrays.compareUnsigned(first, end) >= 0) {
      return List.of();
    }
    return () -> {
      Iterator<Entry> entries =
          view.entries(first, end, new PageLimit(step, STEP_BYTES)).iterator();
      return new Iterator<>() {
        @Override
        public boolean hasNext() {
          return entries.hasNext();
        }

        @Override
        public Keyed<M> next() {
          Entry entry = entries.next();
          return new Keyed<>(
              RowKey.parse(entry.key()).rest(),
              RecordCodec.decode(entry.key(), entry.value(), parser));
        }
      };
    };
  }
}
