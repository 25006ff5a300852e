package io.capstan.server.storage;

import java.nio.file.Path;

/**
 * Sorted entries that are collected outside a store, and then added to it at once. They override
 * whatever the store has for their keys. Not thread-safe.
 */
public interface Staging extends AutoCloseable {
  /** Adds an entry. Keys must be in strictly ascending order. */
  void add(byte[] key, byte[] value);

  /**
   * Adds a finished SST file on the store's disk, which stays in place and must overlap no other
   * entries.
   */
  default void adopt(Path file) {
    throw new UnsupportedOperationException("a store without files");
  }

  /** Ends the entries, of which there must be at least one, and does the slow part of the work. */
  default void finish() {}

  /** Returns true if compaction should catch up before {@link #ingest}, or writes would stall. */
  default boolean shouldWait() {
    return false;
  }

  /** Adds the entries to the store atomically, and makes them and all earlier writes durable. */
  void ingest();

  /** Discards the entries unless they were ingested. */
  @Override
  default void close() {}

  /** Returns an instance that collects the entries on the heap, for a store without files. */
  static Staging inBatch(RowStore store) {
    RowStore.Batch batch = new RowStore.Batch();
    return new Staging() {
      @Override
      public void add(byte[] key, byte[] value) {
        batch.put(key, value);
      }

      @Override
      public void ingest() {
        store.write(batch);
        store.flush();
      }
    };
  }
}
