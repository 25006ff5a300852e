package io.capstan.server.storage.cache;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreException;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cached store, compared with the store that it wraps. */
@Timeout(60)
class CachedRowStoreTest {
  private static final int KEYS = 40;
  private static final int[] SIZES = {
    0, 1, 2, 90, 100, CacheEntry.INLINE_BYTES_MAX, CacheEntry.INLINE_BYTES_MAX + 1
  };
  private static final byte[] KEY = row(1, 0);
  private static final byte[] OLD = {1};
  private static final byte[] NEW = {2};

  private final BoundedRowCache cache = new BoundedRowCache(1 << 20);
  private final HookedStore disk = new HookedStore();
  private final RowStore store = new CachedRowStore(disk, cache);

  /** Returns the key of a row in keyspace 1, or of a history record in any other. */
  private static RowKey key(int keyspace, ByteString rest) {
    return keyspace == 1
        ? new ShardKeys(0).row(keyspace, rest)
        : new ShardKeys(0).history(keyspace, rest);
  }

  private static byte[] row(int keyspace, int number) {
    return key(keyspace, ByteString.copyFromUtf8("k" + number)).toBytes();
  }

  private static Batch drop(int keyspace) {
    RowKey prefix = key(keyspace, ByteString.EMPTY);
    return new Batch().deleteRange(prefix.toBytes(), prefix.toPrefixEndBytes());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2_000, 1 << 20})
  void everyLookupEqualsTheUncachedOneWhateverChangesTheStore(int cacheBytes) {
    RandomGenerator random = Randoms.seeded(cacheBytes);
    BoundedRowCache bounded = new BoundedRowCache(cacheBytes);
    RowStore cached = new CachedRowStore(disk, bounded);

    for (int step = 0; step < 5_000; step++) {
      change(cached, random);
      for (int i = 0; i < 5; i++) {
        byte[] key = randomKey(random);
        assertArrayEquals(disk.get(key), cached.get(key), "step " + step);
      }
      assertTrue(bounded.bytes() <= cacheBytes);
    }
  }

  private static byte[] randomKey(RandomGenerator random) {
    return random.nextInt(KEYS) == 0
        ? new ShardKeys(0).applied().toBytes()
        : row(1 + random.nextInt(2), random.nextInt(KEYS));
  }

  private void change(RowStore cached, RandomGenerator random) {
    switch (random.nextInt(100)) {
      case 0 -> cached.write(drop(1 + random.nextInt(2)).put(randomKey(random), NEW));
      case 1 -> cached.reopen();
      case 2 -> cached.replace(List.of(), Path.of("snapshot"));
      case 3 -> cached.salvage((copy, lost) -> {});
      case 4 -> {
        disk.afterWrite.set(() -> {
          throw new StoreException("failed after taking effect", null);
        });
        assertThrows(StoreException.class, () -> cached.write(randomBatch(random)));
      }
      default -> cached.write(randomBatch(random));
    }
  }

  private static Batch randomBatch(RandomGenerator random) {
    Batch batch = new Batch();
    for (int i = random.nextInt(6); i >= 0; i--) {
      byte[] value = new byte[SIZES[random.nextInt(SIZES.length)]];
      random.nextBytes(value);
      if (random.nextInt(4) == 0) {
        batch.delete(randomKey(random));
      } else {
        batch.put(randomKey(random), value);
      }
    }
    return batch;
  }

  @Test
  void aKeyIsReadFromTheStoreOnceHoweverOftenItChanges() {
    assertNull(store.get(KEY));
    store.write(new Batch().put(KEY, OLD));
    assertArrayEquals(OLD, store.get(KEY));
    RowKey hints = new RowKey(RowKey.Kind.HINT, 0, 0, ByteString.EMPTY);
    store.write(new Batch().delete(KEY).deleteRange(hints.toBytes(), hints.toPrefixEndBytes()));
    assertNull(store.get(KEY));

    assertEquals(3, cache.lookups());
    assertEquals(1, cache.misses());
  }

  @Test
  void aFullCacheAdmitsFewMissesButSoonHoldsAPopularKey() {
    for (int i = 0; i < 2_000 * BoundedRowCache.MISSES_PER_ADMISSION; i++) {
      assertNull(store.get(row(2, i)));
    }
    long before = cache.misses();
    for (int i = 0; i < 100; i++) {
      assertNull(store.get(KEY));
    }
    assertEquals(BoundedRowCache.MISSES_PER_ADMISSION, cache.misses() - before);

    cache.clear();
    assertNull(store.get(KEY));
    assertTrue(cache.bytes() > 0);
  }

  @Test
  void aCacheOnlyLookupNeitherLoadsNorWaitsForALoadOrAWrite() {
    Runnable misses = () -> assertSame(RowStore.UNCACHED, store.getCached(KEY));
    misses.run();
    disk.afterGet.set(misses);
    assertNull(store.get(KEY));
    assertNull(store.getCached(KEY));
    disk.afterWrite.set(misses);
    store.write(new Batch().put(KEY, NEW));
    assertArrayEquals(NEW, store.getCached(KEY));
  }

  @Test
  void aKeyWhoseLoadFailedIsCachedByTheNextLoad() {
    disk.afterGet.set(() -> {
      throw new StoreException("unreadable", null);
    });
    assertThrows(StoreException.class, () -> store.get(KEY));
    assertNull(store.get(KEY));
    assertNull(store.getCached(KEY));
  }

  @Test
  void aRowThatIsReadOftenOutlivesRowsThatAreReadOnce() {
    BoundedRowCache small = new BoundedRowCache(20_000);
    assertArrayEquals(OLD, small.get(KEY, key -> OLD));
    for (int i = 0; i < 5_000; i++) {
      assertArrayEquals(OLD, small.getCached(KEY), "step " + i);
      var unused = small.get(row(2, i), key -> new byte[1000]);
    }
  }

  @Test
  void aLookupNeverSeesAPartlyOverwrittenValue() throws InterruptedException {
    var unused = cache.get(KEY, key -> filled((byte) 0));
    Thread writer =
        Threads.start(
            "test-writer",
            () -> {
              for (int i = 0; i < 200_000; i++) {
                cache.update(KEY, filled((byte) i));
              }
            });
    while (writer.isAlive()) {
      byte[] value = Objects.requireNonNull(cache.getCached(KEY));
      assertArrayEquals(filled(value[0]), value);
    }
    writer.join();
  }

  private static byte[] filled(byte with) {
    byte[] value = new byte[CacheEntry.INLINE_BYTES_MAX - 120 + with];
    Arrays.fill(value, with);
    return value;
  }

  @Test
  void aWriteDoesNotCacheAKeyThatNobodyHasRead() {
    store.write(new Batch().put(KEY, OLD));

    assertEquals(0, cache.bytes());
  }

  @Test
  void aLookupIsNeverOlderThanASnapshotTakenBeforeIt() {
    for (Batch batch : List.of(new Batch().put(KEY, NEW), new Batch().delete(KEY), drop(1))) {
      store.write(new Batch().put(KEY, OLD));
      assertArrayEquals(OLD, store.get(KEY));
      List<byte @Nullable []> seen = new ArrayList<>();
      disk.afterWrite.set(() -> seen.add(store.get(KEY)));

      store.write(batch);

      assertArrayEquals(disk.get(KEY), seen.get(0));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSlowLoadDoesNotCacheAStaleValue(boolean dropsKeyspace) throws Exception {
    store.write(new Batch().put(KEY, OLD));
    Batch change = dropsKeyspace ? drop(1) : new Batch().put(KEY, NEW);
    Thread writer = Threads.daemon("test-writer", () -> store.write(change));
    CompletableFuture<Void> written = new CompletableFuture<>();
    disk.afterWrite.set(() -> written.complete(null));
    disk.afterGet.set(() -> {
      writer.start();
      written.join();
      Await.until("the writer waits or ends", () -> writer.getState() != Thread.State.RUNNABLE);
    });

    assertArrayEquals(OLD, store.get(KEY));
    writer.join();

    assertArrayEquals(dropsKeyspace ? null : NEW, store.get(KEY));
  }

  @Test
  void aClosedStoreDoesNotServeTheRowsOfItsSuccessor() {
    store.write(new Batch().put(KEY, NEW));
    assertArrayEquals(NEW, store.get(KEY));
    store.close();
    RowStore reopened = new CachedRowStore(new MemoryRowStore(), cache);

    assertNull(reopened.get(KEY));
    assertThrows(IllegalStateException.class, () -> store.get(KEY));
  }

  /** A store that runs a hook once after the next call, and whose file operations lose rows. */
  private static final class HookedStore implements RowStore {
    final AtomicReference<Runnable> afterGet = new AtomicReference<>(() -> {});
    final AtomicReference<Runnable> afterWrite = new AtomicReference<>(() -> {});
    private final RowStore rows = new MemoryRowStore();

    @Override
    public byte @Nullable [] get(byte[] key) {
      byte[] value = rows.get(key);
      afterGet.getAndSet(() -> {}).run();
      return value;
    }

    @Override
    public void write(Batch batch) {
      rows.write(batch);
      afterWrite.getAndSet(() -> {}).run();
    }

    @Override
    public void reopen() {
      rows.write(drop(1));
    }

    @Override
    public void replace(List<RowKey> prefixes, Path directory) {
      rows.write(drop(2).put(row(2, 0), OLD));
    }

    @Override
    public void salvage(BiConsumer<RowStore, List<KeyRange>> beforeReplacing) {
      rows.write(drop(2));
    }

    @Override
    public View snapshot() {
      return rows.snapshot();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
      rows.close();
    }
  }
}
