package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.KeySlices;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Ticker;
import io.capstan.session.SessionToken;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedPage;
import io.capstan.watch.FeedBookmarks;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CachedRowsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final io.capstan.v1.Keyspace PLAIN = io.capstan.v1.Keyspace.getDefaultInstance();
  private static final int SLICE = KeySlices.of(PLAIN, KEY);
  private static final int MAX_BYTES = 5 << 20;

  private long millis;
  private long wallOffset;
  private final Ticker ticker = () -> millis * 1_000_000;
  private final CachedRows rows =
      new CachedRows(
          PLAIN,
          MAX_BYTES,
          new CacheFreshness(ticker, () -> Instant.ofEpochMilli(millis + wallOffset)));

  @Test
  void aFillThatAChangeOvertakesIsNotCached() {
    var slow = new CompletableFuture<CachedRows.Entry>();
    assertNull(rows.putIfAbsent(KEY, slow));
    ChangesResult.Builder page = page(SLICE, true).toBuilder();
    page.addChangesBuilder().setKey(KEY);
    rows.onPage(page.build(), 0);
    slow.complete(entry(1));
    assertNull(rows.get(KEY));
  }

  @Test
  void aFailedFillLeavesNoEntry() {
    var failed = new CompletableFuture<CachedRows.Entry>();
    assertNull(rows.putIfAbsent(KEY, failed));
    failed.cancel(false);
    assertNull(rows.get(KEY));
  }

  @Test
  void onlyACurrentPageOfTheSliceProvesFreshnessAsOfItsRequest() {
    millis = 900;
    rows.onPage(page(SLICE, false), 800_000_000);
    rows.onPage(page(SLICE ^ 1, true), 800_000_000);
    assertEquals(902, age());
    millis = 1500;
    rows.onPage(page(SLICE, true), 1_000_000_000);
    assertEquals(502, age());
  }

  @Test
  void aSuspensionDuringAPollCountsAsStalenessUntilTheNextPoll() {
    wallOffset = 500;
    rows.onPage(page(SLICE, true), 0);
    assertEquals(502, age());
    rows.onPage(page(SLICE, true), 0);
    assertEquals(2, age());
  }

  @Test
  void aWallClockThatIsSetBackHidesNoStaleness() {
    millis = 700;
    wallOffset = -5000;
    assertEquals(702, age());
  }

  @Test
  void largeValuesStayWithinTheLimit() {
    List<ByteString> keys =
        IntStream.range(0, 20).mapToObj(i -> ByteString.copyFromUtf8("k" + i)).toList();
    for (ByteString key : keys) {
      var fill = new CompletableFuture<CachedRows.Entry>();
      assertNull(rows.putIfAbsent(key, fill));
      fill.complete(entry(1 << 20));
    }
    assertTrue(rows.bytes() <= MAX_BYTES);
    assertEquals(2, keys.stream().filter(key -> rows.get(key) != null).count());
  }

  @Test
  void pollsFollowTheTightestRecentBoundThatTheyCanMeet() {
    CachePollWait wait = new CachePollWait(ticker);
    List.of(2000, 200, 1, 800).forEach(wait::require);
    assertEquals(50, wait.millis());
    millis += 31_000;
    wait.require(800);
    assertEquals(200, wait.millis());
    millis += 61_000;
    assertEquals(CachePollWait.MILLIS_MAX, wait.millis());
  }

  @Test
  void aRangeDeletionInvalidatesItsKeysUntilTheFeedHasPassedIt() {
    rows.deleted(KeyRanges.prefix(ByteString.copyFromUtf8("other")));
    assertTrue(staysCached());
    rows.deleted(KeyRanges.prefix(KEY));
    for (int i = 0; i < 2 * CachedRows.DELETIONS_MAX; i++) {
      assertFalse(staysCached());
      rows.deleted(KeyRanges.prefix(ByteString.copyFromUtf8("other" + i)));
    }
    millis = 2;
    rows.onPage(page(SLICE, true), 1_000_000);
    assertTrue(staysCached());
  }

  private boolean staysCached() {
    var unused = rows.putIfAbsent(KEY, CompletableFuture.completedFuture(entry(1)));
    rows.invalidateDeleted(List.of(KEY), rows.proof(List.of(KEY)));
    return rows.get(KEY) != null;
  }

  private long age() {
    return rows.proof(List.of(KEY)).ageMillis(rows.now());
  }

  private static ChangesResult page(int slice, boolean current) {
    FeedBookmark next = FeedBookmarks.oldest(1, SliceRanges.between(slice, slice + 1));
    return ChangesResult.newBuilder()
        .setFeed(FeedPage.newBuilder().setNext(next).setCurrent(current))
        .build();
  }

  private static CachedRows.Entry entry(int bytes) {
    return new CachedRows.Entry(
        Optional.of(new Value(new byte[bytes], new byte[1], Optional.empty())),
        new CachedRows.Fill(SessionToken.empty(0), 0));
  }
}
