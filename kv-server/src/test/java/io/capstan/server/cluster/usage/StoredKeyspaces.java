package io.capstan.server.cluster.usage;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.KeySlices;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Row;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.version.LogVersion;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntFunction;

/** Keyspaces in a real store, of which one node holds all slices unless a test says otherwise. */
final class StoredKeyspaces implements LocalRows, AutoCloseable {
  static final Keyspace STRONG = keyspace("strong", 1, Mode.MODE_STRONG);
  static final Keyspace EVENTUAL = keyspace("eventual", 2, Mode.MODE_EVENTUAL);
  static final Keyspace SIBLINGS =
      keyspace("siblings", 3, Mode.MODE_EVENTUAL).toBuilder().setSiblings(true).build();
  static final List<Keyspace> ALL = List.of(STRONG, EVENTUAL, SIBLINGS);
  static final LogVersion VERSION = new LogVersion(1, 0);

  final RowStore store;
  final Map<Keyspace, List<Holding>> holdings = new HashMap<>();
  final ClusterState state =
      new ClusterState(
          ClusterMetadata.newBuilder().addAllKeyspaces(ALL).setNextIncarnation(4).build());

  StoredKeyspaces(Path directory) {
    store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.STRONG);
    holdings.put(STRONG, List.of(new Holding(SliceRanges.ALL, 0, 0, false)));
  }

  private static Keyspace keyspace(String name, int incarnation, Mode mode) {
    return Keyspace.newBuilder().setName(name).setIncarnation(incarnation).setMode(mode).build();
  }

  @Override
  public RowStore store(Keyspace keyspace) {
    return store;
  }

  @Override
  public Function<Keyspace, List<Holding>> holdings(ClusterState unused) {
    return keyspace ->
        holdings.getOrDefault(keyspace, List.of(Holding.ofEventual(SliceRanges.ALL)));
  }

  static byte[] storedKey(Keyspace keyspace, ByteString key) {
    int shard = keyspace.equals(STRONG) ? 0 : KeySlices.of(keyspace, key);
    return Holding.key(keyspace, shard, key).toBytes();
  }

  void put(Keyspace keyspace, ByteString key, Row row) {
    byte[] stored = storedKey(keyspace, key);
    store.write(new RowStore.Batch().put(stored, RowCodec.encode(stored, row)));
  }

  /** Writes rows whose keys are the prefix and seven digits, and returns their logical size. */
  long put(Keyspace keyspace, String prefix, int count, IntFunction<Row> rows) {
    long bytes = 0;
    for (int i = 0; i < count; i++) {
      ByteString key = key(prefix, i);
      Row row = rows.apply(i);
      put(keyspace, key, row);
      bytes += key.size() + row.payload().size();
    }
    return bytes;
  }

  static ByteString key(String prefix, int number) {
    return ByteString.copyFromUtf8(prefix + Integer.toString(10_000_000 + number).substring(1));
  }

  static Row zeros(int bytes) {
    return Row.of(VERSION, ByteString.copyFrom(new byte[bytes]));
  }

  @Override
  public void close() {
    store.close();
  }
}
