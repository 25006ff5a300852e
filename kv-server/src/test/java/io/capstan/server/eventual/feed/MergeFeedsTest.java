package io.capstan.server.eventual.feed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Timers;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.FeedPosition;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.version.HybridTime;
import io.capstan.version.LogVersion;
import io.capstan.version.Stamp;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class MergeFeedsTest {
  private static final int KEYSPACE = 7;
  private static final Row ROW = Row.of(new LogVersion(1, 0), ByteString.copyFromUtf8("v"));

  private final AtomicLong nanos = new AtomicLong(1);
  private final MergeFeeds feeds = new MergeFeeds(nanos::get, Runnable::run);
  private final FeedPosition start = read(ReadMergesRequest.newBuilder()).join().getNext();

  @Test
  void aLongPollEndsAtTheFirstChangeOfAWatchedKey() {
    var waiting =
        read(from(start).setWaitMillis(1_000).setKeys(KeyRanges.one(ByteString.copyFromUtf8("b"))));

    merge(KEYSPACE, "a", ROW);
    merge(KEYSPACE + 1, "b", ROW);
    merge(KEYSPACE, "b", null);
    assertFalse(waiting.isDone());
    merge(KEYSPACE, "b", Row.tombstone(ROW.version()));

    assertEquals(1, waiting.join().getChangesCount());
    assertFalse(waiting.join().getChanges(0).hasAfter());
    assertFalse(waiting.join().getGap());
  }

  @Test
  void aLaggingReaderIsNotifiedOfTheGap() {
    Row large = Row.of(ROW.version(), ByteString.copyFrom(new byte[(int) MergeFeed.BYTES_MAX / 8]));
    IntStream.range(0, 7).forEach(i -> merge(KEYSPACE, "k" + i, large));
    assertFalse(read(from(start)).join().getGap());

    merge(KEYSPACE, "k7", large);

    ReadMergesResponse page = read(from(start)).join();
    assertTrue(page.getGap());
    assertEquals("k1", page.getChanges(0).getKey().toStringUtf8());
  }

  @Test
  void anUnreadFeedExpires() {
    nanos.addAndGet(MergeFeeds.UNREAD_MAX.toNanos() + 1);
    merge(KEYSPACE, "a", ROW);

    ReadMergesResponse page = read(from(start)).join();

    assertTrue(page.getGap());
    assertEquals(0, page.getChangesCount());
  }

  private void merge(int keyspace, String key, @Nullable Row row) {
    byte[] diskKey = new ShardKeys(0).row(keyspace, ByteString.copyFromUtf8(key)).toBytes();
    feeds.merged(List.of(change(diskKey, null, row)));
  }

  private static ReadMergesRequest.Builder from(FeedPosition position) {
    return ReadMergesRequest.newBuilder().setFrom(position);
  }

  private CompletableFuture<ReadMergesResponse> read(ReadMergesRequest.Builder request) {
    return feeds.read(KEYSPACE, request.build(), Timers.system()).toCompletableFuture();
  }

  @Test
  void anExpiryMarkIsADeleteOnlyIfItRemovesAnOlderValue() {
    Row older = Row.of(new Stamp(HybridTime.ofMillis(1), 0, 0, 0), ROW.payload());
    Row expired = new Row(0, 10, new Stamp(HybridTime.ofMillis(2), 0, 0, 0), ROW.payload());
    byte[] key = new ShardKeys(0).row(KEYSPACE, ByteString.copyFromUtf8("a")).toBytes();
    for (Row before : Arrays.asList(null, expired, Row.tombstone(older.version()))) {
      feeds.merged(List.of(change(key, before, ExpiryMark.of(expired))));
    }
    assertEquals(0, read(from(start)).join().getChangesCount());

    feeds.merged(List.of(change(key, older, ExpiryMark.of(expired))));

    assertFalse(read(from(start)).join().getChanges(0).hasAfter());
  }

  private static MerkleTrees.Change change(byte[] key, @Nullable Row before, @Nullable Row after) {
    return new MerkleTrees.Change(
        RowKey.parse(key),
        before == null ? null : EncodedRow.encode(key, before),
        after == null ? null : EncodedRow.encode(key, after));
  }
}
