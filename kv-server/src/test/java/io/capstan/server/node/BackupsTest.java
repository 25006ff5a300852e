package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.FaultyRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.BackupGrpc;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.Store;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class BackupsTest {
  private static final RowKey DEFERRED =
      new RowKey(RowKey.Kind.DEFERRED, 2, 0, ByteString.copyFromUtf8("k"));

  @Test
  void unreadableDeferredWritesPreventACheckpoint(@TempDir Path directory) throws IOException {
    CorruptDisk disk = new CorruptDisk();
    try (TestNode node = new TestNode(directory)) {
      node.start(Seams.system().with(disk));
      Await.result(disk.rows).write(new RowStore.Batch().put(DEFERRED.toBytes(), new byte[1]));
      var backup = BackupGrpc.newBlockingStub(node.channel());
      var request =
          BeginCheckpointRequest.newBuilder().setStore(Store.STORE_EVENTUAL).addShards(0).build();

      StatusRuntimeException refusal =
          assertThrows(StatusRuntimeException.class, () -> backup.beginCheckpoint(request));

      assertEquals(Status.Code.UNAVAILABLE, refusal.getStatus().getCode());
      assertTrue(refusal.toString().contains("may hide deferred writes"), refusal::toString);
    }
  }

  /** A disk on which the deferred write is unreadable once it exists. */
  private static final class CorruptDisk implements Substitutes {
    final CompletableFuture<RowStore> rows = new CompletableFuture<>();

    @Override
    public BiFunction<Path, RocksOptions, RowStore> eventualRows(
        BiFunction<Path, RocksOptions, RowStore> own) {
      return own.andThen(this::damaged);
    }

    private RowStore damaged(RowStore intact) {
      rows.complete(intact);
      FaultyRowStore faulty = new FaultyRowStore(intact);
      faulty.damage(DEFERRED.toBytes());
      return faulty;
    }
  }
}
