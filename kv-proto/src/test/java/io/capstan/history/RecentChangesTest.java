package io.capstan.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.capstan.limits.Limits;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.Position;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RecentChangesTest {
  private final RecentChanges<String> recent = new RecentChanges<>();

  @Test
  void aLaggingWatchCatchesUpInOnePage() {
    add(2, 5);
    add(5, 6);
    add(6, 9);
    assertEquals(page(3, 9), recent.from("w", at(3)));
    assertNull(recent.from("w", at(1)));
    assertNull(recent.from("w", at(9)));
    assertNull(recent.from("other", at(3)));
  }

  @Test
  void aPageEndsAtAGapAndDeduplicatesOverlaps() {
    add(2, 6);
    add(4, 8);
    add(9, 12);
    assertEquals(page(2, 8), recent.from("w", at(2)));
  }

  @Test
  void partialRevisionsAreNotCached() {
    Position within = at(3).toBuilder().setChange(7).build();
    recent.add("w", at(2), page(2, 4).toBuilder().setNext(within).build());
    recent.add("w", within, page(3, 5));
    assertNull(recent.from("w", at(2)));
    assertNull(recent.from("w", at(3)));
    add(2, 5);
    assertNull(recent.from("w", within));
  }

  @Test
  void aPageRespectsTheScanRowLimit() {
    int rows = Limits.SCAN_ROWS_MAX;
    add(1, 1 + rows);
    add(1 + rows, 2 + rows);
    assertEquals(page(1, 1 + rows), recent.from("w", at(1)));
  }

  @Test
  void theOldestPagesAreEvicted() {
    int pages = RecentChanges.BYTES_MAX / 100;
    for (int i = 1; i <= pages; i++) {
      add(i, i + 1);
    }
    assertNull(recent.from("w", at(1)));
    assertEquals(page(pages, pages + 1), recent.from("w", at(pages)));
  }

  private void add(long from, long to) {
    recent.add("w", at(from), page(from, to));
  }

  private static ChangesResult page(long from, long to) {
    return ChangesResult.newBuilder()
        .addAllChanges(
            LongStream.range(from, to)
                .mapToObj(each -> Change.newBuilder().setRevision(each).build())
                .toList())
        .setNext(at(to))
        .setRevision(to - 1)
        .build();
  }

  private static Position at(long revision) {
    return Position.newBuilder().setRevision(revision).build();
  }

  @Test
  void aPageIsJoinedOnceAndGrowsWhenMoreArrives() {
    add(1, 3);
    add(3, 5);
    ChangesResult first = recent.from("w", at(1));
    assertEquals(page(3, 5), recent.from("w", at(3)));
    assertSame(first, recent.from("w", at(1)));
    add(5, 6);
    assertEquals(page(1, 6), recent.from("w", at(1)));
  }

  @Test
  void aFullPageIsReusedUntilItsStartIsEvicted() {
    int rows = Limits.SCAN_ROWS_MAX;
    add(1, 1 + rows);
    add(1 + rows, 2 + rows);
    ChangesResult full = recent.from("w", at(1));
    add(2 + rows, 3 + rows);
    assertSame(full, recent.from("w", at(1)));
    for (int i = 3 + rows; i < RecentChanges.BYTES_MAX / 100; i++) {
      add(i, i + 1);
    }
    assertNull(recent.from("w", at(1)));
  }
}
