package io.capstan.sim;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.version.Stamp;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Watches the disk of one node: a row may only give way to a later one, and what is lost counts.
 */
final class DiskWatch {
  private final String node;
  private final List<byte[]> keys;
  private final IntPredicate holds;
  private final Judge judge;
  private final Coverage coverage;
  private final LongSupplier purgedMillis;

  /**
   * Watches nothing yet.
   *
   * @param keys on the disk, of all rows that clients use, by number
   * @param holds whether the node is one of those that hold a key, as far as it knows
   * @param purgedMillis up to when deleted rows may be removed
   */
  DiskWatch(
      String node,
      List<byte[]> keys,
      IntPredicate holds,
      Judge judge,
      Coverage coverage,
      LongSupplier purgedMillis) {
    this.purgedMillis = purgedMillis;
    this.node = node;
    this.keys = keys;
    this.holds = holds;
    this.judge = judge;
    this.coverage = coverage;
  }

  /** A change is about to be made to these rows. */
  void changes(RowStore rows, RowStore.Change change) {
    if (change instanceof RowStore.Change.Put put) {
      switch (RowKey.parse(put.key()).kind()) {
        case ROW -> replaces(stamp(rows, put.key()), put);
        case HINT -> coverage.saw(Mechanism.HINT_KEPT);
        default -> {}
      }
    } else if (change instanceof RowStore.Change.Delete delete) {
      switch (RowKey.parse(delete.key()).kind()) {
        case ROW -> removes(rows, delete.key());
        case HINT -> coverage.saw(Mechanism.HINT_DELIVERED);
        default -> {}
      }
    } else if (change instanceof RowStore.Change.DeleteRange range) {
      leaves(rows, range);
    }
  }

  /** Whole slices go when others hold them. */
  private void leaves(RowStore rows, RowStore.Change.DeleteRange range) {
    for (int key = 0; key < keys.size(); key++) {
      byte[] diskKey = keys.get(key);
      if (Arrays.compareUnsigned(range.from(), diskKey) <= 0
          && Arrays.compareUnsigned(diskKey, range.to()) < 0
          && rows.get(diskKey) != null
          && holds.test(key)) {
        judge.violated(node + ": the rows of a slice were removed that it holds");
      }
    }
  }

  private void removes(RowStore rows, byte[] key) {
    byte[] value = rows.get(key);
    if (value != null
        && LastWriteWins.removableFromMillis(RowCodec.decode(key, value))
            >= purgedMillis.getAsLong()) {
      judge.violated(node + ": a row was removed that others may need to know of");
    }
    judge.purged();
  }

  private void replaces(@Nullable Stamp present, RowStore.Change.Put put) {
    if (present != null && stamp(put.key(), put.value()).compareTo(present) < 0) {
      judge.violated(node + ": an earlier row took the place of a later one");
    }
  }

  /** The disk has these rows in the place of those. */
  void loses(RowStore before, RowStore after) {
    for (int key = 0; key < keys.size(); key++) {
      Stamp latest = stamp(before, keys.get(key));
      Stamp left = stamp(after, keys.get(key));
      if (latest != null && !latest.equals(left)) {
        judge.lost(node, key, left, latest);
      }
    }
  }

  /** The node has merged with the others what it has lost. */
  void rebuilt() {
    coverage.saw(Mechanism.REBUILD);
  }

  /** The node goes on with a disk that has failed. */
  void reopened() {
    coverage.saw(Mechanism.REOPENED);
  }

  private static @Nullable Stamp stamp(RowStore rows, byte[] key) {
    byte[] value = rows.get(key);
    return value == null ? null : stamp(key, value);
  }

  private static Stamp stamp(byte[] key, byte[] value) {
    Row row = RowCodec.decode(key, value);
    return LastWriteWins.stamp(row);
  }
}
