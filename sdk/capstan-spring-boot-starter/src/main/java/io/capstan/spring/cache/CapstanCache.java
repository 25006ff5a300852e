package io.capstan.spring.cache;

import io.capstan.Codec;
import io.capstan.Keyspace;
import io.capstan.spring.codec.KeyForm;
import io.capstan.spring.codec.KeyText;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.support.AbstractValueAdaptingCache;

/**
 * A cache whose entries are the rows under one key prefix. Thread-safe.
 *
 * <p>On an event loop, {@code put}, {@code evict} and {@code clear} return before the cluster has
 * answered. On other threads, they block.
 */
final class CapstanCache extends AbstractValueAdaptingCache {

  private final String name;
  private final String prefix;
  private final Keyspace<String, byte[]> rows;
  private final ValueFormat format;
  private final Guards guards;
  private final OrderedEntries entries;
  private final Statistics statistics =
      new Statistics(new LongAdder(), new LongAdder(), new LongAdder());
  private final Warnings warnings;

  /**
   * The loads in flight, by shared row. A write removes its key's load, whose result may be stale.
   */
  private final Map<String, Load> loads = new ConcurrentHashMap<>();

  record Statistics(LongAdder hits, LongAdder misses, LongAdder puts) {}

  CapstanCache(
      String name,
      Keyspace<String, byte[]> rows,
      Outage outage,
      Codec<Object> codec,
      Duration ttl) {
    super(/* allowNullValues= */ true);
    this.name = name;
    this.prefix = KeyText.of(name) + ":";
    this.rows = rows;
    this.warnings = new Warnings(name);
    this.format = new ValueFormat(codec, warnings);
    this.guards = new Guards(prefix);
    this.entries = new OrderedEntries(name, prefix, ttl, outage, guards);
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

  void close() {
    entries.close();
  }

  @Override
  protected @Nullable Object lookup(Object key) {
    return count(format.decode(Stages.join(read(address(key), true))));
  }

  /** Runs the loader on this thread, which has the caller's transaction and security context. */
  @Override
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    Address at = address(key);
    Object cached = count(format.decode(Stages.join(read(at, true))));
    if (cached != null) {
      return userValue(cached);
    }
    Supplier<CompletableFuture<Object>> own = () -> call(key, loader).thenApply(this::toStoreValue);
    return userValue(
        Stages.join(
            at == null
                ? own.get()
                : loadOnce(at, true, own, running -> await(running, own, key, loader))));
  }

  private static CompletableFuture<Object> await(
      Load running, Supplier<CompletableFuture<Object>> own, Object key, Callable<?> loader) {
    try {
      return running.await(own);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ValueRetrievalException(key, loader, e);
    }
  }

  @Override
  public CompletableFuture<?> retrieve(Object key) {
    return read(address(key), false)
        .thenApply(bytes -> toValueWrapper(count(format.decode(bytes))));
  }

  @Override
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    Address at = address(key);
    Load running = at == null ? null : loads.get(at.sharedRow());
    boolean nested = running != null && running.dependsOnCurrentThread();
    Supplier<CompletableFuture<Object>> own = () -> loader.get().thenApply(this::toStoreValue);
    return read(at, false)
        .thenCompose(bytes -> {
          Object cached = count(format.decode(bytes));
          if (cached != null) {
            return CompletableFuture.completedFuture(cached);
          }
          return at == null || nested ? own.get() : loadOnce(at, false, own, load -> load.result);
        })
        .thenApply(this::userValue);
  }

  /** Starts a load of the key, or passes the running one to {@code join}. */
  private CompletableFuture<Object> loadOnce(
      Address at,
      boolean block,
      Supplier<CompletableFuture<Object>> loader,
      Function<Load, CompletableFuture<Object>> join) {
    Load load = new Load(at);
    Load running = loads.putIfAbsent(at.sharedRow(), load);
    if (running != null) {
      return running.serves(at) ? join.apply(running) : loader.get();
    }
    // Another load may have finished since the miss.
    CompletableFuture<Object> outcome =
        Stages.of(() -> entries.read(at, block))
            .thenCompose(bytes -> {
              Object cached = format.decode(bytes);
              return cached != null
                  ? CompletableFuture.completedFuture(cached)
                  : load.run(loader).thenCompose(value -> store(load, value, block));
            })
            .whenComplete((value, failure) -> loads.remove(at.sharedRow(), load));
    load.endWith(outcome);
    return outcome;
  }

  /** Stores a loaded value if possible. After a failure, the next caller loads it again. */
  private CompletableFuture<Object> store(Load load, Object value, boolean block) {
    byte[] bytes = format.encode(fromStoreValue(value));
    if (loads.get(load.address.sharedRow()) != load || !format.fits(bytes)) {
      return CompletableFuture.completedFuture(value);
    }
    return entries
        .writeLoaded(load.address, bytes, block)
        .handle((written, failure) -> {
          if (failure == null) {
            statistics.puts().increment();
          } else {
            warnings.once("could not store a loaded value", failure);
          }
          return value;
        });
  }

  private static <T> CompletableFuture<T> call(Object key, Callable<T> loader) {
    try {
      return CompletableFuture.completedFuture(loader.call());
    } catch (Exception e) {
      throw new ValueRetrievalException(key, loader, e);
    }
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    Address at = addressToWrite(key);
    byte[] bytes = format.encode(value);
    if (at == null || !format.fits(bytes)) {
      evict(key);
      return;
    }
    loads.remove(at.sharedRow());
    change(block -> entries.write(at, bytes, block));
    statistics.puts().increment();
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    Address at = addressToWrite(key);
    byte[] bytes = format.encode(value);
    if (at == null || !format.fits(bytes)) {
      return toValueWrapper(format.decode(Stages.join(read(at, true))));
    }
    Optional<byte[]> present =
        entries.writeIfAbsent(at, bytes, stored -> format.decode(Optional.of(stored)) != null);
    if (present.isEmpty()) {
      loads.remove(at.sharedRow());
      statistics.puts().increment();
    }
    return toValueWrapper(format.decode(present));
  }

  @Override
  public void evict(Object key) {
    change(block -> remove(key, block));
  }

  @Override
  public boolean evictIfPresent(Object key) {
    return Stages.join(remove(key, true));
  }

  @Override
  public void clear() {
    loads.clear();
    change(block -> entries.remove(null, block));
  }

  @Override
  public boolean invalidate() {
    loads.clear();
    return Stages.join(entries.remove(null, true));
  }

  /** Starts a write, and waits for it unless this thread is an event loop. */
  private static void change(Function<Boolean, CompletableFuture<Boolean>> write) {
    boolean block = !EventLoops.isCurrentThread();
    CompletableFuture<Boolean> result = write.apply(block);
    if (block) {
      Stages.join(result);
    }
  }

  private CompletableFuture<Boolean> remove(Object key, boolean block) {
    Address at = addressToWrite(key);
    if (at == null) {
      return CompletableFuture.completedFuture(false);
    }
    loads.remove(at.sharedRow());
    return entries.remove(at, block);
  }

  private CompletableFuture<Optional<byte[]>> read(@Nullable Address at, boolean block) {
    return at == null
        ? CompletableFuture.completedFuture(Optional.empty())
        : entries.read(at, block);
  }

  /** Returns null if nothing can be cached for the key. */
  private @Nullable Address address(Object key) {
    KeyForm form = KeyForm.of(key).orElse(null);
    if (form == null) {
      warnings.once(
          "skips a key that equals no copy of itself, or compares hidden state",
          key.getClass().getName());
      return null;
    } else if (form.lacksPortableHash()) {
      warnings.once(
          "keeps few entries for a key class whose equals computes, and whose hashCode is constant or differs between JVMs; use a record as the key",
          key.getClass().getName());
    }
    Address at = Address.of(prefix, form);
    guards.remember(at, key);
    return at;
  }

  private @Nullable Address addressToWrite(Object key) {
    Address at = address(key);
    return at == null ? null : at.withFormerRow(prefix, key);
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring's caches are untyped
  private <T> @Nullable T userValue(Object stored) {
    return (T) fromStoreValue(stored);
  }

  private @Nullable Object count(@Nullable Object cached) {
    (cached == null ? statistics.misses() : statistics.hits()).increment();
    return cached;
  }
}
