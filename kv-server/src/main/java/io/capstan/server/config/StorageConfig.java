package io.capstan.server.config;

import java.util.List;
import java.util.Optional;

/**
 * Memory and disk limits of the row stores. Empty sizes are derived from the machine.
 *
 * @param memtableBytes the size of a memtable
 * @param blockCacheBytes the size of each store's block cache
 * @param rowCacheBytes the size of the row cache, or 0 to disable it
 * @param diskReservePercent the percentage of free disk space below which writes are rejected; the
 *     reserve is larger if memtables and requests in flight need more
 * @param backgroundBytesPerSecond the disk bandwidth that background work shares
 */
public record StorageConfig(
    Optional<Long> memtableBytes,
    Optional<Long> blockCacheBytes,
    long rowCacheBytes,
    int diskReservePercent,
    long backgroundBytesPerSecond) {
  static final Setting<Optional<Long>> MEMTABLE =
      Setting.of(
          "storage-memtable",
          ValueTypes.orAuto(ValueTypes.bytes("1MiB", "4GiB")),
          "auto",
          "size of a memtable, which holds rows in memory until they are written to a"
              + " file. The node uses at most 1/32 of the disk's size. A node has one store"
              + " for STRONG and one for EVENTUAL keyspaces, and each store fills one memtable"
              + " while it writes out another",
          "auto is 64MiB with 3 GiB of memory, and up to 128MiB with more. That is"
              + " large enough for few, large files, and small enough to replay after a crash");

  static final Setting<Optional<Long>> BLOCK_CACHE =
      Setting.of(
          "storage-block-cache",
          ValueTypes.orAuto(ValueTypes.bytes("1MiB", "1TiB")),
          "auto",
          "memory for cached blocks of row files, with their indexes and filters. If"
              + " you set a size, the STRONG store and the EVENTUAL store each get a cache of"
              + " that size. With auto, they share one cache",
          "with auto, the cache and the memtables together get a third of the memory"
              + " that the JVM leaves. A node with a loopback address may share its machine,"
              + " so it takes at most 512MiB");

  static final Setting<Long> ROW_CACHE =
      Setting.of(
          "storage-row-cache",
          ValueTypes.bytes("0B", "1TiB"),
          "128MiB",
          "heap memory for recently used rows of both modes; at most an eighth of the maximum heap."
              + " 0B disables the cache",
          "holds about 500,000 rows of 100 bytes; a hit costs a fraction of a RocksDB lookup");
  static final Setting<Integer> DISK_RESERVE =
      Setting.of(
          "storage-disk-reserve",
          ValueTypes.percent(1, 50),
          "5%",
          "share of the disk that must stay free. Below it, writes are refused with"
              + " DISK_FULL. The reserve is raised, if necessary, to the size of all memtables"
              + " plus limit-in-flight-bytes, but not beyond a quarter of the disk",
          "compaction and the Raft logs need free space to recover from a full disk");

  static final Setting<Long> BACKGROUND_RATE =
      Setting.of(
          "storage-background-rate",
          ValueTypes.bytes("64KiB", "1TiB"),
          "128MiB",
          "maximum bytes per second that scrubs, digests, index builds, snapshots, rebuilds,"
              + " moves and restores together read or write on this node. Compaction does not count",
          "a quarter of a SATA SSD, or a gigabit link; raise it for NVMe disks");

  static final Section SECTION =
      new Section(
          "Storage",
          List.of(MEMTABLE, BLOCK_CACHE, ROW_CACHE, DISK_RESERVE, BACKGROUND_RATE),
          List.of());

  static StorageConfig of(Values values) {
    return new StorageConfig(
        values.get(MEMTABLE),
        values.get(BLOCK_CACHE),
        values.get(ROW_CACHE),
        values.get(DISK_RESERVE),
        values.get(BACKGROUND_RATE));
  }
}
