package io.capstan.server.coordinator.snapshot;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.ring.KeyRanges;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.v1.ScanResult;
import io.capstan.v1.SliceRange;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.PriorityBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * One page of a range or an index query, merged from the views of its shards. Each shard first
 * sends a little more than its share, and is asked again when the merge reaches the end of that.
 */
final class MergedScan {
  private static final int SPARE_ROWS = 8;
  private static final int LOCAL_SPARE_ROWS = 3;

  /** The check of a small range allows fewer bytes than there are shards. */
  private static final int SHARE_BYTES_MIN = 4 << 10;

  private final ViewReader readViews;
  private final SnapshotCommand.Range range;
  private final Map<Integer, SliceRange> shards;

  /** The first item of each shard that the page does not have yet. */
  private final PriorityBlockingQueue<Item> items;

  private final ScanResult.Builder page = ScanResult.newBuilder();
  private int bytes;

  /** A row and its sort key, or without a row, the {@code next} of a shard's page. */
  private record Item(
      int shard, ByteString key, ScanResult.@Nullable Row row, ScanResult fetched, int index) {}

  MergedScan(ViewReader readViews, SnapshotCommand.Range range, Map<Integer, SliceRange> shards) {
    this.readViews = readViews;
    this.range = range;
    this.shards = shards;
    // A scan can continue at a key that its shard has not yet deleted after a migration. A query
    // continues after a position, and so after the row that has it.
    this.items =
        new PriorityBlockingQueue<>(
            SPARE_ROWS,
            Comparator.comparing(Item::key, order(range))
                .thenComparing(item -> (item.row == null) == range.hasQuery()));
  }

  static Comparator<ByteString> order(SnapshotCommand.Range range) {
    return range.getReverse() ? KeyRanges.ORDER.reversed() : KeyRanges.ORDER;
  }

  /** Reads the page. It ends early after {@code refillsMax} further requests. */
  CompletionStage<ScanResult> read(boolean isLocal, int refillsMax) {
    int rows =
        Math.min(
            range.getRowsMax(),
            isLocal
                ? range.getRowsMax() / shards.size() + LOCAL_SPARE_ROWS
                : range.getRowsMax() * 5 / 4 / shards.size() + SPARE_ROWS);
    int share = Math.max(SHARE_BYTES_MIN, range.getBytesMax() * 5 / 4 / shards.size());
    return ViewCalls.each(shards.keySet(), shard -> fetch(shard, range.toBuilder(), rows, share))
        .thenCompose(done -> merge(refillsMax));
  }

  private CompletionStage<?> fetch(
      int shard, SnapshotCommand.Range.Builder rest, int rowsMax, int bytesMax) {
    var part =
        rest.setSlices(shards.get(shard))
            .setRowsMax(rowsMax)
            .setBytesMax(Math.min(bytesMax, Limits.SCAN_BYTES_MAX));
    return readViews
        .send(shard, SnapshotCommand.newBuilder().setScan(part))
        .thenAccept(reply -> enqueue(shard, reply.getPage(), 0));
  }

  /** Adds the item at an index of a shard's page, unless its range has ended. */
  private void enqueue(int shard, ScanResult fetched, int index) {
    if (index < fetched.getRowsCount()) {
      ScanResult.Row row = fetched.getRows(index);
      items.add(new Item(shard, Scans.sortKey(row), row, fetched, index));
    } else if (!fetched.getNext().isEmpty()) {
      items.add(new Item(shard, fetched.getNext(), null, fetched, index));
    }
  }

  private CompletionStage<ScanResult> merge(int refillsLeft) {
    for (Item item = items.poll(); item != null; item = items.poll()) {
      int rowsLeft = range.getRowsMax() - page.getRowsCount();
      int bytesLeft = range.getBytesMax() - bytes;
      ScanResult.Row row = item.row;
      boolean isFull = rowsLeft == 0 || bytesLeft <= 0;
      if (isFull || (row == null && refillsLeft == 0)) {
        page.setNext(next(item, isFull));
        break;
      }
      if (row == null) {
        return fetch(item.shard, from(item.key), rowsLeft, bytesLeft)
            .thenCompose(done -> merge(refillsLeft - 1));
      }
      page.addRows(row);
      enqueue(item.shard, item.fetched, item.index + 1);
      bytes += Scans.bytes(row);
    }
    return CompletableFuture.completedFuture(page.build());
  }

  /**
   * Returns the cursor of a page that ends before an item. A query's full page ends at its last
   * row, although a shard may have examined further entries, so that the next page has what follows
   * that row.
   */
  private ByteString next(Item item, boolean isFull) {
    if (!range.hasQuery()) {
      return range.getReverse() ? KeyRanges.successor(item.key) : item.key;
    }
    return isFull ? page.getRows(page.getRowsCount() - 1).getPosition() : item.key;
  }

  private SnapshotCommand.Range.Builder from(ByteString next) {
    SnapshotCommand.Range.Builder rest = range.toBuilder();
    if (range.hasQuery()) {
      rest.getQueryBuilder().setAfter(next);
    } else if (range.getReverse()) {
      rest.getKeysBuilder().setEnd(KeyRanges.successor(next));
    } else {
      rest.getKeysBuilder().setStart(next);
    }
    return rest;
  }
}
