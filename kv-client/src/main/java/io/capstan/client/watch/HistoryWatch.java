package io.capstan.client.watch;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.WatchPositions;
import java.util.Collections;
import java.util.List;

/**
 * One subscriber's progress through a keyspace with history. An initial scan reads each shard's
 * rows as of the position from which its changes follow. Confined to the steps of its {@link
 * Watch}.
 */
public final class HistoryWatch<T> {
  private final ReadChanges selection;
  private final KeyRange keys;
  private final PageFactory<T> pages;
  private final WatchPosition.Builder reached;

  /** Creates a watch of the keys and values that {@code selection} asks for. */
  public HistoryWatch(ReadChanges selection, WatchPosition from, PageFactory<T> pages) {
    this.pages = pages;
    this.selection = selection;
    this.keys = selection.getKeys();
    this.reached = from.toBuilder();
  }

  public static WatchPosition withScan(WatchPosition now) {
    WatchPosition.Builder position = now.toBuilder();
    now.getShardsMap().keySet().forEach(shard -> position.putScans(shard, ByteString.EMPTY));
    return position.build();
  }

  public List<Watch.Source<T>> sources(List<WatchedShard> shards) {
    List<Integer> ids = shards.stream().map(WatchedShard::id).toList();
    if (!reached.getShardsMap().keySet().containsAll(ids)
        || !ids.containsAll(reached.getScansMap().keySet())) {
      throw WatchPositions.ofOtherKeys();
    }
    return shards.stream().map(this::source).toList();
  }

  private Watch.Source<T> source(WatchedShard shard) {
    int id = shard.id();
    Position from = reached.getShardsOrThrow(id);
    if (!reached.containsScans(id)) {
      return shard.source(
          selection.toBuilder().setFrom(from).build(),
          page ->
              pages.page(id, page.getChangesList(), reached.putShards(id, page.getNext()).build()));
    }
    ByteString start =
        Collections.max(List.of(keys.getStart(), reached.getScansOrThrow(id)), KeyRanges.ORDER);
    Range rows =
        Range.newBuilder().setKeys(keys.toBuilder().setStart(start)).setBefore(from).build();
    return () -> shard.range().apply(rows).thenApply(found -> scanned(shard, found.getRange()));
  }

  private Watch.Arrival<T> scanned(WatchedShard shard, RangeResult rows) {
    return next -> {
      if (rows.hasNext()) {
        reached.putScans(shard.id(), rows.getNext().getKeys().getStart());
      } else {
        reached.removeScans(shard.id());
      }
      next.accept(source(shard));
      List<Change> changes = rows.getRowsList().stream().map(HistoryWatch::existing).toList();
      return pages.page(shard.id(), changes, reached.build());
    };
  }

  private static Change existing(RowRevision row) {
    return Change.newBuilder()
        .setRevision(row.getModified())
        .setKey(row.getKey())
        .setAfter(row)
        .setEvent(FeedEvent.newBuilder().setCause(FeedEvent.Cause.CAUSE_EXISTING))
        .build();
  }
}
