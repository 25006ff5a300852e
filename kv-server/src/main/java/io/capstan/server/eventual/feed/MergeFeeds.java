package io.capstan.server.eventual.feed;

import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowKey;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The change feeds that serve watches on EVENTUAL keyspaces (conflicts.md Q12). A keyspace has a
 * feed only while it is being watched. Thread-safe.
 */
public final class MergeFeeds {
  static final Duration UNREAD_MAX = Duration.ofMinutes(1);
  private static final long WAIT_MILLIS_MAX = 1_000;

  private final Ticker ticker;
  private final Executor readers;
  private final Map<Integer, InUse> feeds = new ConcurrentHashMap<>();

  private record InUse(MergeFeed feed, long readNanos) {}

  /** Creates an instance whose long polls resume on {@code readers}. */
  public MergeFeeds(Ticker ticker, Executor readers) {
    this.ticker = ticker;
    this.readers = readers;
  }

  /** Returns a page of changes, long-polling if there are none. */
  public CompletionStage<ReadMergesResponse> read(
      int keyspace, ReadMergesRequest request, Timers timers) {
    long now = ticker.nanos();
    evictIdle(now);
    MergeFeed feed =
        feeds
            .compute(
                keyspace,
                (unused, existing) ->
                    new InUse(existing == null ? new MergeFeed(now) : existing.feed(), now))
            .feed();
    long millis = Math.min(WAIT_MILLIS_MAX, Integer.toUnsignedLong(request.getWaitMillis()));
    return read(feed, request, now + TimeUnit.MILLISECONDS.toNanos(millis), timers);
  }

  private CompletionStage<ReadMergesResponse> read(
      MergeFeed feed, ReadMergesRequest request, long endNanos, Timers timers) {
    ReadMergesResponse page = feed.page(request);
    long left = endNanos - ticker.nanos();
    if (page.getChangesCount() > 0 || page.getGap() || !request.hasFrom() || left <= 0) {
      return CompletableFuture.completedFuture(withinMaxBytes(page, request));
    }
    ReadMergesRequest rest = request.toBuilder().setFrom(page.getNext()).build();
    return feed.await(page.getNext().getNext(), Duration.ofNanos(left), timers)
        .thenComposeAsync(woken -> read(feed, rest, endNanos, timers), readers);
  }

  private static ReadMergesResponse withinMaxBytes(
      ReadMergesResponse page, ReadMergesRequest read) {
    boolean tooLarge =
        read.getMaxBytes() > 0
            && page.getChangesCount() > 0
            && page.getSerializedSize() > read.getMaxBytes();
    return tooLarge
        ? page.toBuilder().clearChanges().setNext(read.getFrom()).setWithheld(true).build()
        : page;
  }

  /** Makes the watchers of a keyspace see a gap, after rows were added without being published. */
  public void reportGap(int keyspace) {
    feeds.remove(keyspace);
  }

  /** Publishes a batch's rows. Purged rows are skipped, because they were deleted long before. */
  public void merged(List<MerkleTrees.Change> rows) {
    if (feeds.isEmpty()) {
      return;
    }
    evictIdle(ticker.nanos());
    Set<MergeFeed> changed = new HashSet<>();
    for (MerkleTrees.Change change : rows) {
      RowKey key = change.key();
      InUse used = feeds.get(key.keyspaceIncarnation());
      Row row = EncodedRow.rowOf(change.after());
      if (used != null && row != null && !isOnlyExpiry(EncodedRow.rowOf(change.before()), row)) {
        used.feed().add(key.rest(), row);
        changed.add(used.feed());
      }
    }
    changed.forEach(MergeFeed::wake);
  }

  /**
   * Returns true for an expiry mark that changes nothing for a watcher. If this replica missed the
   * write that has expired, the mark removes an older value, which watchers must see.
   */
  private static boolean isOnlyExpiry(@Nullable Row before, Row after) {
    return ExpiryMark.is(after)
        && (before == null || before.isDeleted() || ExpiryMark.isOf(before, after));
  }

  private void evictIdle(long nowNanos) {
    feeds.values().removeIf(used -> nowNanos - used.readNanos() > UNREAD_MAX.toNanos());
  }
}
