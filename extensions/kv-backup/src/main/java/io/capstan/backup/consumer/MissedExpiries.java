package io.capstan.backup.consumer;

import com.google.protobuf.ByteString;
import io.capstan.client.Feed;
import io.capstan.client.Keyspace;
import io.capstan.client.Row;
import io.capstan.limits.Limits;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedRead;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.watch.FeedBookmarks;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The expiries that no feed has, because the rows expired after the restored time and before the
 * new feed's first bookmark. Calls block.
 *
 * @param target the restored keyspace, at level STRONG
 * @param startMillis the cluster's time before any row was loaded
 * @param retries runs an idempotent request until it succeeds, or throws
 */
record MissedExpiries(
    RestoredKeyspace source, Keyspace target, long startMillis, Consumer<Runnable> retries) {
  /** Allows for the difference between the cluster's clock and a shard's time. */
  private static final long SKEW_MILLIS = 1_000;

  /**
   * Passes on an event for each such row.
   *
   * @param resumeMillis the cluster's time after {@code resume} was taken
   */
  void read(FeedBookmark resume, long resumeMillis, Consumer<Change> sink) {
    List<Change> loaded = new ArrayList<>();
    for (Iterator<Row> rows = source.rowsFrom(new byte[0]); rows.hasNext(); ) {
      Row row = rows.next();
      long millis = row.expiresAt().map(Instant::toEpochMilli).orElse(Long.MAX_VALUE);
      if (millis < startMillis - SKEW_MILLIS) {
        sink.accept(withPrevious(expiry(row.key(), millis), () -> row));
      } else if (millis <= resumeMillis + SKEW_MILLIS) {
        loaded.add(expiry(row.key(), millis));
      }
    }
    Map<ByteString, Change> missed = absent(loaded);
    if (!missed.isEmpty()) {
      retries.accept(() -> removeReported(resume, missed));
      for (Change change : missed.values()) {
        // The rows are read again, so that their values are not all in memory.
        sink.accept(
            withPrevious(change, () -> source.rowsFrom(change.getKey().toByteArray()).next()));
      }
    }
  }

  private Change withPrevious(Change expiry, Supplier<Row> row) {
    if (!source.keyspace().getFeed().getPrevious()) {
      return expiry;
    }
    return expiry.toBuilder()
        .setBefore(RowRevision.newBuilder().setValue(ByteString.copyFrom(row.get().value())))
        .setBeforeKnown(true)
        .build();
  }

  private Change expiry(byte[] key, long millis) {
    return Change.newBuilder()
        .setKey(ByteString.copyFrom(key))
        .setEvent(
            FeedEvent.newBuilder()
                .setCause(FeedEvent.Cause.CAUSE_EXPIRY)
                .setSlice(ShardLayout.sliceOf(source.keyspace().getHashTags(), key))
                .setTimeMillis(millis)
                .setExpiresAtMillis(millis))
        .build();
  }

  /** Omits the rows that are still alive, whose expiries the new feed will have. */
  private Map<ByteString, Change> absent(List<Change> expiries) {
    Map<ByteString, Change> absent = new LinkedHashMap<>();
    for (int i = 0; i < expiries.size(); i += Limits.BATCH_OPERATIONS_MAX) {
      List<Change> batch =
          expiries.subList(i, Math.min(expiries.size(), i + Limits.BATCH_OPERATIONS_MAX));
      retries.accept(() -> addAbsent(batch, absent));
    }
    return absent;
  }

  private void addAbsent(List<Change> batch, Map<ByteString, Change> absent) {
    var exists =
        batch.stream().map(each -> target.async().exists(each.getKey().toByteArray())).toList();
    for (int i = 0; i < batch.size(); i++) {
      if (!exists.get(i).toCompletableFuture().join().value()) {
        absent.put(batch.get(i).getKey(), batch.get(i));
      }
    }
  }

  /** Removes the expiries that the new feed has. Each read first makes its shard sweep. */
  private void removeReported(FeedBookmark resume, Map<ByteString, Change> missed) {
    Feed feed = target.async().feed();
    FeedBookmark left = resume;
    while (left.getCursorsCount() > 0) {
      FeedRead.Builder read = FeedRead.newBuilder().setFrom(left).setKeysOnly(true).setTick(true);
      ChangesResult page =
          feed.read(ReadChanges.newBuilder().setFeed(read).build()).toCompletableFuture().join();
      int before = missed.size();
      page.getChangesList().forEach(change -> missed.remove(change.getKey()));
      FeedBookmark next = page.getFeed().getNext();
      int end = SliceRanges.end(FeedBookmarks.span(next));
      left =
          page.getFeed().getCaughtUp() && missed.size() == before
              ? FeedBookmarks.within(left, SliceRanges.between(end, Token.SLICES))
              : FeedBookmarks.update(left, next);
    }
  }
}
