package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.Watches.Page;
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
final class HistoryWatch {
  private final KeyRange keys;
  private final boolean quiet;
  private final WatchPosition.Builder reached;

  HistoryWatch(KeyRange keys, WatchPosition from, boolean quiet) {
    this.quiet = quiet;
    this.keys = keys;
    this.reached = from.toBuilder();
  }

  static WatchPosition withScan(WatchPosition now) {
    WatchPosition.Builder position = now.toBuilder();
    now.getShardsMap().keySet().forEach(shard -> position.putScans(shard, ByteString.EMPTY));
    return position.build();
  }

  List<Watch.Source<Page>> sources(List<ShardHistory> shards) {
    List<Integer> ids = shards.stream().map(ShardHistory::shard).toList();
    if (!reached.getShardsMap().keySet().containsAll(ids)
        || !ids.containsAll(reached.getScansMap().keySet())) {
      throw WatchPositions.ofOtherKeys();
    }
    return shards.stream().map(this::source).toList();
  }

  private Watch.Source<Page> source(ShardHistory shard) {
    int id = shard.shard();
    Position from = reached.getShardsOrThrow(id);
    if (!reached.containsScans(id)) {
      return shard.source(
          ReadChanges.newBuilder().setKeys(keys).setFrom(from).build(),
          quiet,
          page ->
              new Page(id, page.getChangesList(), reached.putShards(id, page.getNext()).build()));
    }
    ByteString start =
        Collections.max(List.of(keys.getStart(), reached.getScansOrThrow(id)), KeyRanges.ORDER);
    Range rows =
        Range.newBuilder().setKeys(keys.toBuilder().setStart(start)).setBefore(from).build();
    return () -> shard.range(rows).thenApply(found -> scanned(shard, found.getRange()));
  }

  private Watch.Arrival<Page> scanned(ShardHistory shard, RangeResult rows) {
    return next -> {
      if (rows.hasNext()) {
        reached.putScans(shard.shard(), rows.getNext().getKeys().getStart());
      } else {
        reached.removeScans(shard.shard());
      }
      next.accept(source(shard));
      List<Change> changes = rows.getRowsList().stream().map(HistoryWatch::existing).toList();
      return new Page(shard.shard(), changes, reached.build());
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
