/**
 * The storage engine: an ordered byte map with atomic batches and snapshots ({@link
 * io.capstan.server.storage.RowStore}), its RocksDB and in-memory implementations, and the on-disk
 * format of keys and values. No other package imports org.rocksdb.
 */
@NullMarked
package io.capstan.server.storage;

import org.jspecify.annotations.NullMarked;
