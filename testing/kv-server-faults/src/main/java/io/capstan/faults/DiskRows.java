package io.capstan.faults;

import io.capstan.server.storage.DiskSpace;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.Staging;
import io.capstan.server.storage.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A row store on a disk that may be full, slow or failing. Thread-safe if its components are. */
record DiskRows(RowStore own, FaultyDisk disk) implements RowStore {
  @Override
  public byte @Nullable [] get(byte[] key) {
    return own.get(key);
  }

  @Override
  public byte @Nullable [] getCached(byte[] key) {
    return own.getCached(key);
  }

  @Override
  public void write(Batch batch) {
    try {
      disk.write();
    } catch (IOException e) {
      throw failure(e);
    }
    own.write(batch);
  }

  @Override
  public View snapshot() {
    return own.snapshot();
  }

  @Override
  public void flush() {
    try {
      disk.sync();
    } catch (IOException e) {
      throw failure(e);
    }
    own.flush();
  }

  @Override
  public Staging stage() {
    write(new Batch()); // fails or stalls with the disk
    return own.stage();
  }

  @Override
  public DiskSpace space() {
    return own.space();
  }

  @Override
  public void checkpoint(Path directory) {
    own.checkpoint(directory);
  }

  @Override
  public void close() {
    own.close();
  }

  private static StoreException failure(IOException e) {
    return new StoreException("The store failed: " + e.getMessage(), e);
  }
}
