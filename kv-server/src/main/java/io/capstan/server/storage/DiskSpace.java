package io.capstan.server.storage;

import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The accounting and reclamation of the disk space of a {@link RowStore}. The default methods suit
 * a store without files. Methods throw like those of the store. Thread-safe, but compactions must
 * run one at a time.
 */
public interface DiskSpace {
  DiskSpace NONE = new DiskSpace() {};

  /** Returns the usage of the ranges, which must not overlap or split a shard of a keyspace. */
  default SpaceUsage usage(List<RowStore.KeyRange> ranges) {
    return SpaceUsage.NONE;
  }

  /** Returns the approximate size of any range, including its garbage. Reads no rows. */
  default long approximateBytes(RowStore.KeyRange range) {
    return 0;
  }

  /** Returns the writes to a keyspace's rows so far, or null if the store does not count them. */
  default @Nullable Churn churn(int keyspaceIncarnation) {
    return null;
  }

  /** Flushes the memtables, which frees the write-ahead log, and blocks until done. */
  default void flushMemtables() {}

  /**
   * Compacts the ranges that hold enough garbage to justify the work, and blocks until done. Called
   * periodically.
   *
   * @param isDiskFull whether a much smaller share of garbage justifies a compaction
   * @param freeBytes supplies the free disk space
   * @return false if a range was skipped for lack of free space
   */
  default boolean reclaim(boolean isDiskFull, LongSupplier freeBytes) {
    return true;
  }

  /**
   * Compacts the ranges regardless of their garbage, and blocks until done.
   *
   * @param progress receives the former size of each part of the ranges once it is compacted
   * @return false if a part was skipped for lack of free space
   */
  default boolean compact(
      List<RowStore.KeyRange> ranges, LongSupplier freeBytes, LongConsumer progress) {
    return true;
  }
}
