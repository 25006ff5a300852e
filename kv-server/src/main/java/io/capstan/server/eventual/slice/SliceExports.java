package io.capstan.server.eventual.slice;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.bulk.ExportUnsupportedException;
import io.capstan.server.bulk.Exporter;
import io.capstan.server.bulk.Imports;
import io.capstan.server.bulk.RemoteExport;
import io.capstan.server.eventual.ingest.SliceIngestion;
import io.capstan.server.eventual.ingest.SliceSource;
import io.capstan.server.eventual.ingest.SliceSource.Export;
import io.capstan.server.eventual.ingest.SliceSource.Purpose;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.v1.Store;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Both sides of the bulk transfer of slices. An export's subject is the name of its purpose. Its
 * description lists each slice as keyspace (4 bytes), slice (4) and size (8), all big-endian.
 */
public record SliceExports(Imports imports) implements SliceSource {
  private static final int LISTED_BYTES = 2 * Integer.BYTES + Long.BYTES;

  /** The refusal of a node that has only small slices, and so saves itself the checkpoint. */
  private static final Failure NOTHING_TO_EXPORT = Failure.OPERATION_UNSUPPORTED;

  /** Returns the exporter of this node's slices. */
  public Exporter exporter(RowStore store, SliceArrivals slices) {
    return (subject, receiver, checkpointer) -> {
      Purpose purpose = Purpose.valueOf(subject.toStringUtf8());
      Map<KeyspaceSlice, Long> sizes = new HashMap<>();
      for (KeyspaceSlice slice : slices.exportable(receiver, purpose)) {
        sizes.put(slice, store.diskBytes(List.of(SliceIngestion.rowsOf(slice))));
      }
      sizes.values().removeIf(bytes -> bytes < fileBytesMin());
      if (sizes.isEmpty()) {
        throw CapstanException.of(NOTHING_TO_EXPORT, "no slice is large enough for an export");
      }
      var unused = checkpointer.take(store);
      sizes.keySet().retainAll(Set.copyOf(slices.exportable(receiver, purpose)));
      return new Exporter.Contents(
          sizes.keySet().stream().map(SliceIngestion::rowsOf).toList(), encode(sizes));
    };
  }

  @Override
  public Optional<Export> open(String node, Purpose purpose) throws IOException {
    try {
      RemoteExport export =
          imports.open(node, Store.STORE_EVENTUAL, ByteString.copyFromUtf8(purpose.name()));
      return Optional.of(new Opened(export, decode(export.manifest().getDescription())));
    } catch (IOException e) {
      if (e instanceof ExportUnsupportedException
          || (e.getCause() instanceof CapstanException refusal
              && refusal.failure() == NOTHING_TO_EXPORT)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static ByteString encode(Map<KeyspaceSlice, Long> sizes) {
    ByteBuffer list = ByteBuffer.allocate(LISTED_BYTES * sizes.size());
    sizes.forEach((slice, bytes) ->
        list.putInt(slice.keyspaceIncarnation()).putInt(slice.slice()).putLong(bytes));
    return ByteString.copyFrom(list.flip());
  }

  private static Map<KeyspaceSlice, Long> decode(ByteString description) {
    Map<KeyspaceSlice, Long> sizes = new HashMap<>();
    ByteBuffer list = description.asReadOnlyByteBuffer();
    while (list.hasRemaining()) {
      sizes.put(new KeyspaceSlice(list.getInt(), list.getInt()), list.getLong());
    }
    return sizes;
  }

  private record Opened(RemoteExport export, Map<KeyspaceSlice, Long> sizes) implements Export {
    @Override
    public long bytes(KeyspaceSlice slice) {
      return sizes.getOrDefault(slice, 0L);
    }

    @Override
    public Iterator<Entry> rows(KeyRange range) {
      return export.entries(range.from(), range.to());
    }

    @Override
    public void close() {
      export.release();
    }
  }
}
