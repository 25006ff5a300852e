package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.StoreException;

/** Thrown if the machine's setup, such as a mount option, prevents loading RocksDB's library. */
public final class NativeLibraryException extends StoreException {
  NativeLibraryException(String message, Throwable cause) {
    super(message, cause);
  }
}
