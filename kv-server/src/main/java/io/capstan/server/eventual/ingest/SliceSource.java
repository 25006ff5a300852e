package io.capstan.server.eventual.ingest;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import java.io.IOException;
import java.util.Iterator;
import java.util.Optional;

/** The access to checkpoints of other nodes' slices. Must be thread-safe; blocks. */
public interface SliceSource {
  /** A source that leaves all slices to the comparison. */
  SliceSource NONE = (node, purpose) -> Optional.empty();

  enum Purpose {
    /** Selects all slices of the receiver. */
    REBUILD,
    /** Selects the slices that are moving to the receiver. */
    MOVE
  }

  /** Returns a new export, or empty if the node has only small slices or runs an older release. */
  Optional<Export> open(String node, Purpose purpose) throws IOException;

  /** Returns the size of the pieces in which a slice is ingested, and thus lost by a crash. */
  default long segmentBytes() {
    return 60 << 20;
  }

  /** Returns the size below which rows are not worth a file of their own. */
  default long fileBytesMin() {
    return 256 << 10;
  }

  /** Slices of one node, as of one moment. */
  interface Export extends AutoCloseable {
    /** Returns a slice's estimated size on disk, or 0 if it is not included. */
    long bytes(KeyspaceSlice slice);

    /** Returns stored rows in key order. The iterator throws if the transfer fails. */
    Iterator<Entry> rows(KeyRange range);

    @Override
    void close();
  }
}
