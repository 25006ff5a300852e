package io.capstan.server.bulk;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.StoredExport;
import io.capstan.peer.v1.TransferRequest;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import java.io.IOException;
import java.util.List;

/** The owner of a store, which decides what an export contains. Must be thread-safe. */
@FunctionalInterface
public interface Exporter {
  /** The creation of an export's checkpoint. */
  interface Checkpointer {
    /** Flushes the store and returns a view of its new checkpoint, which need not be closed. */
    RowStore.View take(RowStore store);
  }

  /**
   * The contents of an export.
   *
   * @param prefixes the disjoint prefixes of the exported keys
   * @param description passed to the receiver in the manifest
   */
  record Contents(List<RowKey> prefixes, ByteString description) {}

  /** Takes exactly one checkpoint and selects its contents, or throws to refuse. May block. */
  Contents export(ByteString subject, String receiver, Checkpointer checkpointer)
      throws IOException;

  /** Called for each read of an export, and for each export that has survived a restart. */
  default void inUse(StoredExport export) throws IOException {}

  /** Retains the log that follows an export of another node. */
  default void hold(String receiver, TransferRequest.Hold hold) {}
}
