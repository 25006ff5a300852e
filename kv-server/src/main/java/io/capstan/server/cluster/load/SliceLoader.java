package io.capstan.server.cluster.load;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.bulk.IncomingFile;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.ingest.SliceIngestion;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTree;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.slice.EventualSlices;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.SstEntries;
import io.capstan.util.Sha256;
import io.capstan.v1.LoadFile;
import io.capstan.v1.LoadPosition;
import io.capstan.v1.LoadRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * The steps of a load in this node's EVENTUAL slices. A file is acknowledged under the same
 * conditions as a write. Thread-safe; the methods block.
 *
 * @param replica stores the rows that cannot be ingested
 */
public record SliceLoader(
    ReceivedFiles files,
    EventualSlices slices,
    SliceIngestion ingestion,
    Replica replica,
    ReplicaWriter writer,
    RowStore store,
    Completeness completeness) {
  /** Smaller files go through the writer, so that the store is not left with many tiny ones. */
  private static final long INGESTED_BYTES_MIN = 32 << 10;

  private static final int MERGED_ROWS_MAX = 1024;
  private static final long MERGED_BYTES_MAX = 2 << 20;

  /**
   * Returns a complete position if this node has ingested all files of the slice, and still has
   * their rows.
   */
  LoadPosition position(LoadFile slice, long epoch) throws IOException {
    requireCounted(slice, epoch);
    long moved = slices.view().get().holdersOfSlice(slice.getSlice()).placed().getChangedEpoch();
    return files
        .completion(slice)
        .read(LoadRequest.parser())
        .filter(last -> last.getEpoch() >= moved)
        .map(last -> last.getIngest().getResult())
        .filter(result ->
            store.get(
                    new ReplicaKey(
                            slice.getKeyspaceIncarnation(), slice.getSlice(), result.getLastKey())
                        .toBytes())
                != null)
        .orElse(LoadPosition.getDefaultInstance());
  }

  void ingest(RowCheck check, LoadRequest request) throws IOException {
    LoadFile file = check.file();
    IncomingFile incoming = files.incoming(file);
    files.locked(
        file,
        () -> {
          try {
            incoming.finish(request.getIngest().getSize());
            requireCounted(file, request.getEpoch());
            add(check, incoming.path(), request.getEpoch());
          } finally {
            Files.deleteIfExists(incoming.path());
          }
        });
    requireCounted(
        file, request.getEpoch()); // A move that began meanwhile may have missed the rows.
    if (request.getIngest().getResult().getComplete()) {
      files.completion(file).write(request);
    }
  }

  private void requireCounted(LoadFile file, long epoch) {
    slices.check(file.getKeyspaceIncarnation(), file.getSlice(), epoch);
    if (completeness.loss().isPresent()) {
      throw CapstanException.of(Failure.NOT_CAUGHT_UP, "the node is rebuilding lost rows");
    }
  }

  /**
   * Checks all rows of a file, and then ingests it, or merges it if its range has rows or
   * tombstones.
   */
  private void add(RowCheck check, Path path, long epoch) throws IOException {
    LoadFile file = check.file();
    MerkleTree tree = new MerkleTree();
    byte[] firstKey = scan(check, path, tree);
    BooleanSupplier fence =
        () -> {
          requireCounted(file, epoch);
          // A delayed file must not resurrect rows that were deleted and purged after the restore.
          return check.keyspace().getLoad().getStartMillis()
              >= ingestion.closed().closedMillis(file.getKeyspaceIncarnation(), file.getSlice());
        };
    var slice = new KeyspaceSlice(file.getKeyspaceIncarnation(), file.getSlice());
    if (Files.size(path) < INGESTED_BYTES_MIN
        || !ingestion.appendFile(slice, path, firstKey, tree, fence)) {
      merge(path);
    }
  }

  /** Checks the rows, adds them to the tree, and returns the first key. */
  private static byte[] scan(RowCheck check, Path path, MerkleTree tree) {
    MessageDigest sha256 = Sha256.begin();
    byte[] first = {};
    try (var entries = new SstEntries(path)) {
      while (entries.hasNext()) {
        RowStore.Entry entry = entries.next();
        tree.add(entry.key(), new EncodedRow(check.of(entry), entry.value()), sha256);
        first = first.length == 0 ? entry.key() : first;
      }
    }
    return first;
  }

  private void merge(Path path) {
    try (var entries = new SstEntries(path)) {
      while (entries.hasNext()) {
        mergeBatch(entries);
      }
    }
    writer.flush().toCompletableFuture().join();
  }

  private void mergeBatch(SstEntries entries) {
    List<CompletableFuture<?>> writes = new ArrayList<>();
    long bytes = 0;
    while (entries.hasNext() && writes.size() < MERGED_ROWS_MAX && bytes < MERGED_BYTES_MAX) {
      RowStore.Entry entry = entries.next();
      RowKey key = RowKey.parse(entry.key());
      Row row = RowCodec.decode(entry.key(), entry.value());
      writes.add(
          replica
              .store(new ReplicaKey(key.keyspaceIncarnation(), key.shard(), key.rest()), row)
              .toCompletableFuture());
      bytes += entry.bytes();
    }
    writes.forEach(CompletableFuture::join);
  }
}
