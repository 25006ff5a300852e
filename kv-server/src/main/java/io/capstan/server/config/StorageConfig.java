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
          "size of a memtable, which holds rows in memory until they are written to a file; at"
              + " most 1/32 of the disk. A node has one store for STRONG and one for EVENTUAL"
              + " keyspaces, and each fills one memtable while it writes out another",
          "64MiB with 3 GiB of memory, and up to 128MiB: large enough for few, large files,"
              + " and small enough to replay after a crash");

  static final Setting<Optional<Long>> BLOCK_CACHE =
      Setting.of(
          "storage-block-cache",
          ValueTypes.orAuto(ValueTypes.bytes("1MiB", "1TiB")),
          "auto",
          "memory for cached blocks of row files, with their indexes and filters. A size"
              + " gives each of the two stores its own cache of that size; with auto, they share"
              + " one",
          "the cache and the memtables get a third of the memory that the JVM leaves, but"
              + " at most 512MiB on a node with a loopback address, which may share its machine");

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
          "free disk space below which writes are refused with DISK_FULL. The reserve is never"
              + " smaller than all memtables plus limit-in-flight-bytes, or than a quarter of the"
              + " disk if that is less",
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
