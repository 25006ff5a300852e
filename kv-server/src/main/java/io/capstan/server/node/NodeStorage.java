package io.capstan.server.node;

import io.capstan.runtime.Blocking;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.merkle.TreeFile;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.slice.EventualRows;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.SpaceReclaimer;
import io.capstan.server.storage.TokenBucket;
import io.capstan.server.storage.cache.BoundedRowCache;
import io.capstan.server.storage.cache.CachedRowStore;
import io.capstan.server.storage.cache.RowCache;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.storage.files.DowngradeGuard;
import io.capstan.server.storage.files.Identity;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.storage.rocksdb.RocksLibrary;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.storage.rocksdb.SalvageFiles;
import io.capstan.server.storage.rocksdb.SharedRocks;
import io.capstan.server.storage.rocksdb.StoreFingerprint;
import io.capstan.server.strong.shard.StrongRows;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's on-disk state: its data directory and row stores.
 *
 * @param rowCache the cache that both stores share
 * @param completeness tracks whether {@code eventual} has lost rows
 * @param closed the stamps up to which {@code eventual} rejects old rows
 * @param disk monitors free disk space
 * @param downgradeGuard keeps the directory readable by the release that created it
 */
record NodeStorage(
    NodeDirectory directory,
    StrongRows strong,
    RowStore eventual,
    BoundedRowCache rowCache,
    Completeness completeness,
    ClosedStamps closed,
    TreeFile trees,
    DiskGuard disk,
    DowngradeGuard downgradeGuard,
    TokenBucket ioBudget,
    StorageSizes sizes,
    SharedRocks rocks) {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStorage.class);

  /**
   * Opens the directory and the stores. On failure, closes the parts already opened.
   *
   * @throws io.capstan.server.storage.files.IdentityException if the directory does not belong to
   *     this node
   * @throws io.capstan.server.storage.StoreException if a row store cannot be opened
   */
  static NodeStorage open(ServerConfig config, Seams seams, ScheduledExecutorService scheduler)
      throws IOException {
    String cluster = config.cluster().clusterId();
    String id = config.node().id();
    NodeDirectory directory =
        NodeDirectory.open(
            seams.files(),
            config.node().directory(),
            cluster,
            id,
            () -> Identity.create(cluster, id, seams.random()),
            seams.pid());
    try {
      directory.requireNoRecovery();
      // Requires the directory lock, because loading may write into the directory.
      RocksLibrary.load();
      return open(config, seams, scheduler, directory);
    } catch (IOException | RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  private static NodeStorage open(
      ServerConfig config, Seams seams, ScheduledExecutorService scheduler, NodeDirectory directory)
      throws IOException {
    StorageSizes sizes = new StorageSizes(config, Machine.measure(config, seams.files()));
    LOG.info("{}", sizes.describe());
    SharedRocks rocks = sizes.newSharedRocks();
    RocksOptions strongOptions = sizes.options(rocks, /* writeAheadLog= */ false);
    RocksOptions eventualOptions = sizes.options(rocks, /* writeAheadLog= */ true);
    new SalvageFiles(directory.eventual()).finish(); // before the store is judged to be missing
    DowngradeGuard downgradeGuard = DowngradeGuard.of(seams.files(), directory);
    long cacheBytes = Tuning.rowCacheBytes(config.storage(), sizes.machine().heapBytes());
    BoundedRowCache rowCache = new BoundedRowCache(cacheBytes);
    RowCache cache = seams.substitutes().rowCache(rowCache);
    BiFunction<Path, RocksOptions, RowStore> opener =
        (path, options) -> {
          RowStore store = RocksRowStore.open(path, options);
          return cacheBytes == 0 ? store : new CachedRowStore(store, cache);
        };
    StrongRows strong =
        new StrongRows(
            () -> seams.substitutes().strongRows(opener.apply(directory.strong(), strongOptions)));
    try {
      Completeness completeness = Completeness.of(seams.files(), directory.root());
      ClosedStamps closed = ClosedStamps.of(seams.files(), directory.root(), seams.ticker());
      TreeFile trees =
          new TreeFile(
              seams.files(),
              directory.root(),
              seams.substitutes().storeFingerprint(() -> StoreFingerprint.of(directory.eventual())),
              seams.clock(),
              seams.ticker());
      RowStore eventual =
          new EventualRows(seams.files(), directory, completeness, closed, seams.random())
              .open(
                  seams.substitutes().eventualRows(opener),
                  eventualOptions,
                  config.eventual().acceptedLosses());
      if (downgradeGuard.isOpen()) {
        HintStore.invalidateTotals(eventual); // Release 1 does not maintain the hint counts.
      }
      DiskGuard disk =
          new DiskGuard(
              seams.files(),
              directory.root(),
              sizes.diskReserve(),
              config.timeouts().diskCheckInterval(),
              seams.ticker(),
              scheduler);
      return new NodeStorage(
          directory,
          strong,
          eventual,
          rowCache,
          completeness,
          closed,
          trees,
          disk,
          downgradeGuard,
          new TokenBucket(
              config.storage().backgroundBytesPerSecond(), seams.ticker(), Blocking.THREAD),
          sizes,
          rocks);
    } catch (IOException | RuntimeException e) {
      strong.close();
      throw e;
    }
  }

  /** Starts reclaiming the space of deleted rows, until {@code thread} is shut down. */
  void startReclaiming(ScheduledExecutorService thread) {
    new SpaceReclaimer(
            List.of(strong, this::eventual), () -> !disk.writesAllowed(), disk::usableBytes)
        .start(thread);
  }

  void watch(Metrics metrics) {
    watchRocks(metrics);
    metrics.count(Metric.ROW_CACHE_LOOKUPS, rowCache::lookups);
    metrics.count(Metric.ROW_CACHE_MISSES, rowCache::misses);
    metrics.watch(Metric.ROW_CACHE_BYTES, rowCache::bytes);
    metrics.watch(Metric.DISK_FREE, disk::usableBytes);
    metrics.watch(Metric.DISK_TOTAL, disk::totalBytes);
    metrics.watch(Metric.DISK_REFUSING, () -> disk.writesAllowed() ? 0 : 1);
  }

  private void watchRocks(Metrics metrics) {
    rocks.onSync(metrics::storeSynced);
    metrics.countNanos(Metric.STORAGE_STALL_TIME, rocks::stallNanos);
    metrics.watch(Metric.STORAGE_STALLED, () -> rocks.isStalled() ? 1 : 0);
    metrics.watch(Metric.STORAGE_LEVEL_ZERO, rocks::levelZeroFiles);
    metrics.watch(Metric.STORAGE_COMPACTION_DEBT, rocks::compactionDebtBytes);
    metrics.count(Metric.STORAGE_COMPACTED, rocks::compactedBytes);
    metrics.count(Metric.BLOCK_CACHE_LOOKUPS, rocks::cacheLookups);
    metrics.count(Metric.BLOCK_CACHE_MISSES, rocks::cacheMisses);
    metrics.watch(Metric.STORAGE_MEMORY_USED, rocks::memoryBytes);
    metrics.watch(Metric.STORAGE_MEMORY_MAX, sizes::memoryBytes);
  }
}
