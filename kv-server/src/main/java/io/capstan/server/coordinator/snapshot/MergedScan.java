package io.capstan.server.coordinator.snapshot;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ScanResult;
import io.capstan.v1.SliceRange;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.PriorityBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * One page of a range, merged from the views of its shards. Each shard first sends a little more
 * than its share, and is asked again when the merge reaches the end of that.
 */
final class MergedScan {
  private static final int SPARE_ROWS = 8;

  /** The check of a small range allows fewer bytes than there are shards. */
  private static final int SHARE_BYTES_MIN = 4 << 10;

  private final ViewReader readViews;
  private final SnapshotCommand.Range range;
  private final Map<Integer, SliceRange> shards;
  private final PriorityBlockingQueue<Item> items;
  private final ScanResult.Builder page = ScanResult.newBuilder();
  private int bytes;

  /** A row, or without one, the key at which a shard continues. */
  private record Item(int shard, ByteString key, ScanResult.@Nullable Row row) {}

  MergedScan(ViewReader readViews, SnapshotCommand.Range range, Map<Integer, SliceRange> shards) {
    this.readViews = readViews;
    this.range = range;
    this.shards = shards;
    // A shard can continue at a key that it has not yet deleted after a migration.
    this.items =
        new PriorityBlockingQueue<>(
            SPARE_ROWS,
            Comparator.comparing(Item::key, order(range)).thenComparing(item -> item.row != null));
  }

  static Comparator<ByteString> order(SnapshotCommand.Range range) {
    return range.getReverse() ? KeyRanges.ORDER.reversed() : KeyRanges.ORDER;
  }

  /** Reads the page. It ends early after {@code refillsMax} further requests. */
  CompletionStage<ScanResult> read(int refillsMax) {
    int rows =
        Math.min(range.getRowsMax(), range.getRowsMax() * 5 / 4 / shards.size() + SPARE_ROWS);
    int share = Math.max(SHARE_BYTES_MIN, range.getBytesMax() * 5 / 4 / shards.size());
    return ViewCalls.each(shards.keySet(), shard -> fetch(shard, range.getKeys(), rows, share))
        .thenCompose(done -> merge(refillsMax));
  }

  private CompletionStage<?> fetch(int shard, KeyRange keys, int rowsMax, int bytesMax) {
    var part =
        range.toBuilder()
            .setSlices(shards.get(shard))
            .setKeys(keys)
            .setRowsMax(rowsMax)
            .setBytesMax(Math.min(bytesMax, Limits.SCAN_BYTES_MAX));
    return readViews
        .send(shard, SnapshotCommand.newBuilder().setScan(part))
        .thenAccept(
            reply -> {
              reply
                  .getPage()
                  .getRowsList()
                  .forEach(row -> items.add(new Item(shard, row.getKey(), row)));
              if (!reply.getPage().getNext().isEmpty()) {
                items.add(new Item(shard, reply.getPage().getNext(), null));
              }
            });
  }

  private CompletionStage<ScanResult> merge(int refillsLeft) {
    for (Item item = items.poll(); item != null; item = items.poll()) {
      int rowsLeft = range.getRowsMax() - page.getRowsCount();
      int bytesLeft = range.getBytesMax() - bytes;
      ScanResult.Row row = item.row;
      if (rowsLeft == 0 || bytesLeft <= 0 || (row == null && refillsLeft == 0)) {
        page.setNext(range.getReverse() ? KeyRanges.successor(item.key) : item.key);
        break;
      }
      if (row == null) {
        return fetch(item.shard, from(item.key), rowsLeft, bytesLeft)
            .thenCompose(done -> merge(refillsLeft - 1));
      }
      page.addRows(row);
      bytes += row.getKey().size() + row.getValue().size();
    }
    return CompletableFuture.completedFuture(page.build());
  }

  private KeyRange from(ByteString key) {
    KeyRange.Builder rest = range.getKeys().toBuilder();
    return (range.getReverse() ? rest.setEnd(KeyRanges.successor(key)) : rest.setStart(key))
        .build();
  }
}
