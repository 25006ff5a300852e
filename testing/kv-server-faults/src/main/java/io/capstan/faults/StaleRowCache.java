package io.capstan.faults;

import io.capstan.server.storage.cache.RowCache;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The fault {@code stale-row-cache}, which keeps a cached row when the row is overwritten.
 *
 * <p>Violates linearizability and read-your-writes for every key that is read, written and read
 * again on one node.
 */
public final class StaleRowCache implements BrokenMode {
  @Override
  public String name() {
    return "stale-row-cache";
  }

  @Override
  public RowCache rowCache(RowCache own) {
    return new RowCache() {
      @Override
      public byte @Nullable [] get(byte[] key, Function<byte[], byte @Nullable []> load) {
        return own.get(key, load);
      }

      @Override
      public void update(byte[] key, byte @Nullable [] value) {}

      @Override
      public void clear() {
        own.clear();
      }
    };
  }
}
