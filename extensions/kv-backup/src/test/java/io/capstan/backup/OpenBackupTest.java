package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.ring.Token;
import io.capstan.runtime.Clocks;
import io.capstan.server.core.Row;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.v1.Store;
import io.capstan.version.LogVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OpenBackupTest {
  /** A key in slice 203. */
  private static final ByteString KEY = ByteString.copyFromUtf8("hello");

  @TempDir private Path root;

  @ParameterizedTest
  @CsvSource({"250, false, 0", "128, false, 1", "128, true, 0"})
  void aRowThatTwoShardsStoreComesFromItsOwner(int boundary, boolean pinned, String owner)
      throws IOException {
    var manifest = BackupManifest.newBuilder().addCheckpoints(checkpoint());
    manifest
        .getClusterBuilder()
        .addShards(Shard.getDefaultInstance())
        .addCurrentShards(Shard.newBuilder().setSlices(boundary))
        .addCurrentShards(
            Shard.newBuilder().setId(1).setFirstSlice(boundary).setSlices(Token.SLICES - boundary));
    var keyspace =
        Keyspace.newBuilder().setIncarnation(1).setMode(Mode.MODE_STRONG).setPinned(pinned);
    try (var backup = new OpenBackup(new DirectoryStorage(root), manifest.build(), root)) {
      KeyspaceRows rows = backup.rows(keyspace.build(), Clocks.system(), true);
      assertEquals(owner, new String(Objects.requireNonNull(rows.next()).value(), UTF_8));
      assertNull(rows.next());
    }
  }

  private StoredCheckpoint checkpoint() throws IOException {
    var checkpoint =
        StoredCheckpoint.newBuilder().setStore(Store.STORE_STRONG).addShards(0).addShards(1);
    try (RowStore store = RocksRowStore.open(root.resolve("store"), RocksOptions.STRONG)) {
      for (int shard : checkpoint.getShardsList()) {
        byte[] key = new ShardKeys(shard).row(1, KEY).toBytes();
        Row row = Row.of(new LogVersion(1, 0), ByteString.copyFromUtf8(String.valueOf(shard)));
        store.write(new RowStore.Batch().put(key, RowCodec.encode(key, row)));
      }
      store.checkpoint(root.resolve("files"));
    }
    try (Stream<Path> files = Files.list(root.resolve("files"))) {
      files
          .map(file -> file.getFileName().toString())
          .forEach(name -> checkpoint.addFilesBuilder().setName(name).setSha256(name));
    }
    return checkpoint.build();
  }
}
