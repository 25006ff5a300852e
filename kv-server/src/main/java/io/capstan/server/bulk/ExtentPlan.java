package io.capstan.server.bulk;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.ExportManifest.Part;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.rocksdb.RocksCheckpoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The division of an export into extents, the units of parallel work and of resumption. It reads
 * few rows.
 */
final class ExtentPlan {
  private static final long EXTENT_BYTES_MIN = 2 << 20;

  /** Somewhat more than the size of the store's own files. */
  private static final long EXTENT_BYTES_MAX = 96 << 20;

  private static final int EXTENTS_WANTED = 16;
  private static final int DEPTH_MAX = 64;

  private final RocksCheckpoint checkpoint;
  private final RowStore.View view;
  private final long extentBytes;
  private final NavigableSet<byte[]> boundaries = new TreeSet<>(Arrays::compareUnsigned);
  private final List<Part> extents = new ArrayList<>();

  private ExtentPlan(RocksCheckpoint checkpoint, RowStore.View view, long totalBytes) {
    this.checkpoint = checkpoint;
    this.view = view;
    this.extentBytes =
        Math.max(EXTENT_BYTES_MIN, Math.min(EXTENT_BYTES_MAX, totalBytes / EXTENTS_WANTED));
    boundaries.addAll(checkpoint.fileBoundaries());
  }

  /** Returns disjoint extents that cover the sorted ranges. */
  static List<Part> of(RocksCheckpoint checkpoint, List<KeyRange> ranges) {
    try (RowStore.View view = checkpoint.view()) {
      ExtentPlan plan =
          new ExtentPlan(checkpoint, view, ranges.stream().mapToLong(checkpoint::bytes).sum());
      ranges.forEach(range -> plan.divide(range, 0));
      return plan.extents;
    }
  }

  private void divide(KeyRange range, int depth) {
    long bytes = checkpoint.bytes(range);
    Optional<byte[]> middle =
        bytes <= extentBytes || depth == DEPTH_MAX ? Optional.empty() : middle(range);
    if (middle.isPresent()) {
      divide(new KeyRange(range.from(), middle.get()), depth + 1);
      divide(new KeyRange(middle.get(), range.to()), depth + 1);
    } else {
      add(
          Part.newBuilder()
              .setFrom(ByteString.copyFrom(range.from()))
              .setTo(ByteString.copyFrom(range.to()))
              .setBytes(bytes)
              .build());
    }
  }

  /** Returns a key strictly inside the range, or empty if the range has at most one entry. */
  private Optional<byte[]> middle(KeyRange range) {
    List<byte[]> inside = List.copyOf(boundaries.subSet(range.from(), false, range.to(), false));
    if (!inside.isEmpty()) {
      return Optional.of(inside.get(inside.size() / 2));
    }
    return firstKey(range, ScanOrder.FORWARD)
        .flatMap(low -> firstKey(range, ScanOrder.REVERSE).flatMap(high -> between(low, high)));
  }

  private Optional<byte[]> firstKey(KeyRange range, ScanOrder order) {
    return view.scan(range.from(), range.to(), order, RowStore.PageLimit.FIRST).stream()
        .findFirst()
        .map(RowStore.Entry::key);
  }

  /** Returns a key in (low, high], or empty if they are equal. */
  private static Optional<byte[]> between(byte[] low, byte[] high) {
    int at = Arrays.mismatch(low, high);
    if (at < 0) {
      return Optional.empty();
    }
    byte[] middle = Arrays.copyOf(high, at + 1);
    int lowByte = at < low.length ? Byte.toUnsignedInt(low[at]) : 0;
    middle[at] = (byte) ((lowByte + Byte.toUnsignedInt(high[at]) + 1) / 2);
    return Optional.of(middle);
  }

  private void add(Part extent) {
    int last = extents.size() - 1;
    if (last >= 0 && mayJoin(extents.get(last), extent)) {
      Part before = extents.get(last);
      extents.set(
          last,
          before.toBuilder()
              .setTo(extent.getTo())
              .setBytes(before.getBytes() + extent.getBytes())
              .build());
    } else {
      extents.add(extent);
    }
  }

  /** A file that spans a gap overlaps other data and is compacted again, so it must be small. */
  private boolean mayJoin(Part first, Part second) {
    boolean sameKind = first.getFrom().byteAt(0) == second.getFrom().byteAt(0);
    long limit = first.getTo().equals(second.getFrom()) ? extentBytes : EXTENT_BYTES_MIN;
    return sameKind && first.getBytes() + second.getBytes() <= limit;
  }
}
