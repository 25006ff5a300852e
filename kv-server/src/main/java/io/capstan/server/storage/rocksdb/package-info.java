/**
 * The row store on RocksDB, with its compaction, checkpoints, file ingestion and salvage. No other
 * package imports RocksDB. Start with {@code RocksRowStore}.
 */
@NullMarked
package io.capstan.server.storage.rocksdb;

import org.jspecify.annotations.NullMarked;
