package io.capstan.server.storage.cache;

import io.capstan.server.storage.Staging;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A decorator that removes ingested keys from the cache, and leaves it warm for all others. */
final class CachedStaging implements Staging {
  private final Staging staging;
  private final RowCache cache;
  private final AtomicInteger bulkChanges;
  private final List<byte[]> keys = new ArrayList<>();
  private boolean hasUnlistedKeys;

  /** Creates a decorator. Lookups must bypass the cache while {@code bulkChanges} is positive. */
  CachedStaging(Staging staging, RowCache cache, AtomicInteger bulkChanges) {
    this.staging = staging;
    this.cache = cache;
    this.bulkChanges = bulkChanges;
  }

  @Override
  public void add(byte[] key, byte[] value) {
    keys.add(key);
    staging.add(key, value);
  }

  @Override
  public void adopt(Path file) {
    hasUnlistedKeys = true;
    staging.adopt(file);
  }

  @Override
  public void finish() {
    staging.finish();
  }

  @Override
  public boolean shouldWait() {
    return staging.shouldWait();
  }

  @Override
  public void ingest() {
    bulkChanges.incrementAndGet();
    try {
      staging.ingest();
    } finally {
      if (hasUnlistedKeys) {
        cache.clear();
      } else {
        cache.removeAll(keys);
      }
      bulkChanges.decrementAndGet();
    }
  }

  @Override
  public void close() {
    staging.close();
  }
}
