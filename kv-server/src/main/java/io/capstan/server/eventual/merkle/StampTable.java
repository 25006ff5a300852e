package io.capstan.server.eventual.merkle;

import io.capstan.server.core.Row;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The stamps and hashes of large or expiring values, with which a replica replaces or removes a row
 * without reading it (repair.md R41). An entry may be missing, but one that exists describes the
 * stored row. {@link MerkleTrees} keeps it so, because every change of a row passes through that
 * class.
 *
 * <p>Thread-safe, provided that each key has one writer at a time. Keys are storage keys.
 */
public interface StampTable {
  /** The smallest permanent value that gets an entry. The row cache serves smaller ones well. */
  int VALUE_BYTES_MIN = 768;

  /** Returns true for a plain value that is large, or that expiry will have to remove. */
  static boolean lists(@Nullable Row row) {
    return row != null
        && row.flags() == 0
        && (row.payload().size() >= VALUE_BYTES_MIN || row.expiryMillis() != 0);
  }

  /** Returns the summary of a key's row, or null if the caller must read the row. */
  @Nullable RowSummary get(byte[] key);

  /**
   * Records a key's new row, or leaves the key without an entry.
   *
   * @param mayEvict whether the entry may displace another key's if the table is full
   */
  void put(byte[] key, RowSummary row, boolean mayEvict);

  void remove(byte[] key);

  /** Discards at least the entries of the given slices. */
  void forget(Predicate<KeyspaceSlice> slices);
}
