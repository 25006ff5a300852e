package io.capstan.spring.cache;

import io.capstan.Codec;
import io.capstan.Conditional;
import io.capstan.Keyspace;
import io.capstan.spring.codec.KeyText;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.support.AbstractValueAdaptingCache;
import org.springframework.cache.support.NullValue;

/**
 * A cache whose entries are the rows under one key prefix. A value is a format byte followed by the
 * codec's bytes, or empty for null. An entry that cannot be decoded is a miss. Thread-safe.
 */
final class CapstanCache extends AbstractValueAdaptingCache {
  private static final Log LOG = LogFactory.getLog(CapstanCache.class);
  private static final byte FORMAT = 1;
  private static final int ATTEMPTS_MAX = 100;
  private static final int VALUE_BYTES_MAX = 1 << 20;

  private final String name;
  private final String prefix;
  private final Keyspace<String, byte[]> rows;
  private final Codec<Object> codec;
  private final Duration ttl;
  private final Statistics statistics =
      new Statistics(new LongAdder(), new LongAdder(), new LongAdder());
  private final Set<String> warnings = ConcurrentHashMap.newKeySet();

  /** The loads in flight, by row key. A write removes its key's load, whose result may be stale. */
  private final Map<String, CompletableFuture<Object>> loads = new ConcurrentHashMap<>();

  record Statistics(LongAdder hits, LongAdder misses, LongAdder puts) {}

  CapstanCache(String name, Keyspace<String, byte[]> rows, Codec<Object> codec, Duration ttl) {
    super(/* allowNullValues= */ true);
    this.name = name;
    this.prefix = KeyText.of(name) + ":";
    this.rows = rows;
    this.codec = codec;
    this.ttl = ttl;
  }

  @Override
  public String getName() {
    return name;
  }

  @Override
  public Object getNativeCache() {
    return rows;
  }

  Statistics statistics() {
    return statistics;
  }

  @Override
  protected @Nullable Object lookup(Object key) {
    return count(decode(rows.get(rowKey(key))));
  }

  @Override
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    Object cached = lookup(key);
    if (cached != null) {
      return userValue(cached);
    }
    String row = rowKey(key);
    // The loader runs on this thread, which has the caller's transaction and security context.
    return userValue(
        await(
            key,
            loader,
            loadOnce(
                row,
                () -> CompletableFuture.completedFuture(rows.get(row)),
                () -> call(key, loader))));
  }

  @Override
  public CompletableFuture<?> retrieve(Object key) {
    return rows.async().get(rowKey(key)).thenApply(bytes -> toValueWrapper(count(decode(bytes))));
  }

  @Override
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    String row = rowKey(key);
    return rows.async()
        .get(row)
        .thenCompose(
            bytes -> {
              Object cached = count(decode(bytes));
              return cached != null
                  ? CompletableFuture.completedFuture(cached)
                  : loadOnce(row, () -> rows.async().get(row), loader);
            })
        .thenApply(this::userValue);
  }

  /**
   * Joins the row's load, or starts one.
   *
   * @param reread reads the row again, because another load may have finished since the miss
   */
  private <T> CompletableFuture<Object> loadOnce(
      String row,
      Supplier<CompletableFuture<Optional<byte[]>>> reread,
      Supplier<CompletableFuture<T>> loader) {
    CompletableFuture<Object> load = new CompletableFuture<>();
    CompletableFuture<Object> running = loads.putIfAbsent(row, load);
    if (running != null) {
      return running;
    }
    return CompletableFuture.completedFuture(reread)
        .thenCompose(Supplier::get)
        .thenCompose(
            bytes -> {
              Object cached = decode(bytes);
              return cached != null
                  ? CompletableFuture.completedFuture(cached)
                  : loader.get().thenCompose(value -> store(row, load, value));
            })
        .whenComplete(
            (value, failure) -> {
              loads.remove(row, load);
              if (failure == null) {
                load.complete(value);
              } else {
                load.completeExceptionally(failure);
              }
            });
  }

  /** Stores a loaded value if possible. After a failure, the next caller loads it again. */
  private CompletableFuture<Object> store(
      String row, CompletableFuture<Object> load, @Nullable Object value) {
    byte[] bytes = encode(value);
    if (loads.get(row) != load || !fits(bytes)) {
      return CompletableFuture.completedFuture(toStoreValue(value));
    }
    return rows.async()
        .put(row, bytes, ttl)
        .handle(
            (version, failure) -> {
              if (failure == null) {
                statistics.puts().increment();
              } else {
                warnOnce("could not store a loaded value", failure);
              }
              return toStoreValue(value);
            });
  }

  private static <T> CompletableFuture<T> call(Object key, Callable<T> loader) {
    try {
      return CompletableFuture.completedFuture(loader.call());
    } catch (Exception e) {
      throw new ValueRetrievalException(key, loader, e);
    }
  }

  private static Object await(Object key, Callable<?> loader, CompletableFuture<Object> load) {
    try {
      return load.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ValueRetrievalException(key, loader, e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new ValueRetrievalException(key, loader, e.getCause());
    }
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    String row = rowKey(key);
    byte[] bytes = encode(value);
    loads.remove(row);
    if (fits(bytes)) {
      rows.put(row, bytes, ttl);
      statistics.puts().increment();
    } else {
      rows.delete(row);
    }
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    String row = rowKey(key);
    byte[] bytes = encode(value);
    Conditional<byte[]> result = rows.putIfAbsent(row, bytes, ttl);
    for (int attempt = 1; !result.applied(); attempt++) {
      Object present = decode(result.present());
      if (present != null) {
        return toValueWrapper(present);
      } else if (attempt == ATTEMPTS_MAX) {
        throw new IllegalStateException(
            "another application keeps writing undecodable entries to cache '"
                + name
                + "'; give each its own capstan.cache.keyspace");
      }
      result =
          result.present().isPresent()
              ? rows.replace(row, result.version().orElseThrow(), bytes, ttl)
              : rows.putIfAbsent(row, bytes, ttl);
    }
    loads.remove(row);
    statistics.puts().increment();
    return null;
  }

  @Override
  public void evict(Object key) {
    evictIfPresent(key);
  }

  @Override
  public boolean evictIfPresent(Object key) {
    String row = rowKey(key);
    loads.remove(row);
    return rows.delete(row);
  }

  @Override
  public void clear() {
    invalidate();
  }

  @Override
  public boolean invalidate() {
    loads.clear();
    return rows.deletePrefix(prefix) > 0;
  }

  private String rowKey(Object key) {
    return prefix + KeyText.of(key);
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring's caches are untyped
  private <T> @Nullable T userValue(Object stored) {
    return (T) fromStoreValue(stored);
  }

  private @Nullable Object count(@Nullable Object cached) {
    (cached == null ? statistics.misses() : statistics.hits()).increment();
    return cached;
  }

  private byte[] encode(@Nullable Object value) {
    if (value == null) {
      return new byte[0];
    }
    byte[] bytes = codec.encode(value);
    return ByteBuffer.allocate(1 + bytes.length).put(FORMAT).put(bytes).array();
  }

  /** Returns null for a miss, and {@link NullValue} for a cached null. */
  private @Nullable Object decode(Optional<byte[]> row) {
    byte[] bytes = row.orElse(null);
    if (bytes == null || bytes.length == 0) {
      return bytes == null ? null : NullValue.INSTANCE;
    }
    try {
      return bytes[0] == FORMAT ? codec.decode(Arrays.copyOfRange(bytes, 1, bytes.length)) : null;
    } catch (RuntimeException e) {
      warnOnce("treats an undecodable entry as a miss", e);
      return null;
    }
  }

  private boolean fits(byte[] bytes) {
    if (bytes.length > VALUE_BYTES_MAX) {
      warnOnce("skips a value over 1 MiB", bytes.length + " bytes");
    }
    return bytes.length <= VALUE_BYTES_MAX;
  }

  private void warnOnce(String problem, Object detail) {
    if (warnings.add(problem)) {
      LOG.warn("Cache '" + name + "' " + problem + " (logged only once): " + detail);
    }
  }
}
