package io.capstan.server.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Contract tests for every {@link RowStore} implementation. */
public abstract class RowStoreContract {
  private static final PageLimit ALL = new PageLimit(1000, 1 << 20);

  /** Returns the store under test, which starts empty. The subclass closes it. */
  protected abstract RowStore store();

  /** Returns the store as recovered from a crash that loses all unflushed writes. */
  protected abstract RowStore afterCrash();

  @Test
  void aGetReturnsTheStoredValue() {
    write(new Batch().put(b("k"), b("v")));

    assertEquals("v", get("k"));
    assertNull(get("other"));
  }

  @Test
  void anEmptyValueIsNotAnAbsentOne() {
    write(new Batch().put(b("k"), b("")));

    assertEquals("", get("k"));
  }

  @Test
  void laterChangesInABatchWin() {
    write(
        new Batch()
            .put(b("a"), b("1"))
            .delete(b("a"))
            .put(b("b"), b("1"))
            .put(b("b"), b("2"))
            .put(b("c"), b("1"))
            .deleteRange(b("c"), b("d"))
            .deleteRange(b("e"), b("f"))
            .put(b("e"), b("1")));

    assertNull(get("a"));
    assertEquals("2", get("b"));
    assertNull(get("c"));
    assertEquals("1", get("e"));
  }

  @Test
  void aRangeDeletionIncludesItsStartAndExcludesItsEnd() {
    write(new Batch().put(b("a"), b("1")).put(b("b"), b("1")).put(b("c"), b("1")));
    write(new Batch().deleteRange(b("a"), b("c")));

    assertEquals(List.of("c=1"), scan(b("a"), b("z"), ALL));
  }

  /** About half of 1,000 rows are deleted, including all rows between some of the ranges. */
  @ParameterizedTest
  @EnumSource
  void scanEachMatchesSeparateScans(ScanOrder order) {
    Random random = new Random(1);
    Batch rows = new Batch();
    for (int i = 0; i < 1000; i++) {
      rows.put(b("%03d".formatted(i)), b(""));
    }
    write(rows);
    store().flush();
    Batch deletes = new Batch();
    for (int i = 0; i < 1000; i++) {
      if (i / 100 % 2 == 1 || random.nextInt(10) == 0) {
        deletes.delete(b("%03d".formatted(i)));
      }
    }
    write(deletes);

    List<KeyRange> ranges = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      int from = random.nextInt(1000);
      ranges.add(
          new KeyRange(b("%03d".formatted(from)), b("%03d".formatted(from + random.nextInt(60)))));
    }
    PageLimit limit = new PageLimit(20, 1 << 20);
    try (RowStore.View view = store().snapshot()) {
      List<List<String>> alone =
          ranges.stream()
              .map(each -> keys(view.scan(each.from(), each.to(), order, limit)))
              .toList();
      assertEquals(
          alone,
          view.scanEach(ranges, order, limit, 100).stream()
              .map(page -> keys(page.entries()))
              .toList());
    }
  }

  private static List<String> keys(List<Entry> entries) {
    return entries.stream().map(entry -> s(entry.key())).toList();
  }

  @Test
  void keysAreOrderedAsUnsignedBytes() {
    write(
        new Batch()
            .put(new byte[] {(byte) 0x80}, b("high"))
            .put(new byte[] {0x7F}, b("low"))
            .put(new byte[] {0x7F, 0}, b("longer")));

    try (RowStore.View view = store().snapshot()) {
      List<String> values =
          view.scan(new byte[] {0}, new byte[] {(byte) 0xFF}, ALL).stream()
              .map(entry -> s(entry.value()))
              .toList();
      assertEquals(List.of("low", "longer", "high"), values);
    }
  }

  @Test
  void aScanIncludesItsStartAndExcludesItsEnd() {
    write(new Batch().put(b("a"), b("1")).put(b("b"), b("2")).put(b("c"), b("3")));

    assertEquals(List.of("a=1", "b=2"), scan(b("a"), b("c"), ALL));
    assertEquals(List.of(), scan(b("c"), b("a"), ALL));
    assertEquals(List.of(), scan(b("c"), b("c"), ALL));
  }

  @Test
  void aReverseScanCoversTheSameRangeInDescendingOrder() {
    write(new Batch().put(b("a"), b("1")).put(b("b"), b("2")).put(b("c"), b("3")));
    write(new Batch().put(b("cc"), b("4")).put(b("d"), b("5")).delete(b("d")));

    assertEquals(List.of("b=2", "a=1"), reverse(b("a"), b("c"), ALL));
    assertEquals(List.of("cc=4", "c=3", "b=2"), reverse(b("b"), b("z"), ALL));
    assertEquals(List.of("c=3"), reverse(b("bb"), b("cb"), ALL));
    assertEquals(List.of("cc=4", "c=3"), reverse(b("a"), b("d"), new PageLimit(2, 100)));
    assertEquals(List.of("cc=4"), reverse(b("a"), b("d"), PageLimit.FIRST));
    assertEquals(List.of(), reverse(b("c"), b("a"), ALL));
    assertEquals(List.of(), reverse(b("c"), b("c"), ALL));
    assertEquals(List.of(), reverse(b("x"), b("z"), ALL));
    assertEquals(List.of(), reverse(b("0"), b("a"), ALL));
  }

  @Test
  void aReverseScanSkipsDeletedRanges() {
    write(new Batch().put(b("a"), b("1")).put(b("b"), b("2")).put(b("c"), b("3")));
    store().flush();
    write(new Batch().deleteRange(b("b"), b("d")).put(b("bb"), b("4")));

    assertEquals(List.of("bb=4", "a=1"), reverse(b("a"), b("z"), ALL));
    assertEquals(List.of("bb=4"), reverse(b("b"), b("z"), ALL));
  }

  @Test
  void aPageEndsAtItsRowOrByteLimit() {
    write(new Batch().put(b("a"), b("1")).put(b("b"), b("22")).put(b("c"), b("3")));

    assertEquals(List.of("a=1", "b=22"), scan(b("a"), b("z"), new PageLimit(2, 100)));
    assertEquals(List.of("a=1"), scan(b("a"), b("z"), new PageLimit(9, 2)));
    assertEquals(List.of("a=1", "b=22"), scan(b("a"), b("z"), new PageLimit(9, 3)));
    assertEquals(List.of("a=1"), scan(b("a"), b("z"), PageLimit.FIRST));
  }

  @Test
  void iterationReturnsAllEntriesAtAnyPageSize() {
    write(new Batch().put(b("a"), b("1")).put(b("b"), b("22")).put(b("c"), b("3")));

    for (PageLimit page :
        List.of(PageLimit.FIRST, new PageLimit(2, 100), new PageLimit(3, 100), ALL)) {
      try (RowStore.View view = store().snapshot()) {
        List<String> read = new ArrayList<>();
        view.entries(b("a"), b("z"), page).forEach(entry -> read.add(s(entry.key())));

        assertEquals(List.of("a", "b", "c"), read);
        assertFalse(view.entries(b("d"), b("z"), page).iterator().hasNext());
        read.clear();
        view.entries(b("a"), b("c"), ScanOrder.REVERSE, page)
            .forEach(entry -> read.add(s(entry.key())));
        assertEquals(List.of("b", "a"), read);
      }
    }
  }

  @Test
  void aViewIsIsolatedFromLaterWrites() {
    write(new Batch().put(b("a"), b("old")).put(b("b"), b("old")));
    try (RowStore.View view = store().snapshot()) {
      write(new Batch().put(b("a"), b("new")).delete(b("b")).put(b("c"), b("new")));

      assertEquals("old", s(view.get(b("a"))));
      assertEquals("old", s(view.get(b("b"))));
      assertNull(view.get(b("c")));
      assertEquals(2, view.scan(b("a"), b("z"), ALL).size());
    }
    assertEquals("new", get("a"));
  }

  @Test
  void valuesAreCopiedOnWriteAndRead() {
    byte[] written = b("value");
    write(new Batch().put(b("k"), written));
    written[0] = 'X';
    byte[] read = store().get(b("k"));
    assertEquals("value", s(read));
    if (read != null) {
      read[0] = 'X';
    }

    assertEquals("value", get("k"));
  }

  @Test
  void flushedWritesSurviveACrash() {
    write(new Batch().put(b("a"), b("1")));
    store().flush();
    write(new Batch().put(b("b"), b("2")));

    RowStore back = afterCrash();

    assertEquals("1", s(back.get(b("a"))));
  }

  @Test
  void afterCloseEveryCallIsRefused() {
    RowStore store = store();
    write(new Batch().put(b("a"), b("1")));
    RowStore.View view = store.snapshot();

    store.close();

    assertThrows(IllegalStateException.class, () -> store.get(b("a")));
    assertThrows(IllegalStateException.class, () -> store.write(new Batch()));
    assertThrows(IllegalStateException.class, store::snapshot);
    assertThrows(IllegalStateException.class, store::flush);
    assertThrows(IllegalStateException.class, () -> view.get(b("a")));
    assertThrows(IllegalStateException.class, () -> view.scan(b("a"), b("z"), ALL));
    view.close();
    store.close();
  }

  @Test
  void aClosedViewIsRefusedAndMayBeClosedAgain() {
    RowStore.View view = store().snapshot();
    view.close();
    view.close();

    assertThrows(IllegalStateException.class, () -> view.get(b("a")));
    assertThrows(IllegalStateException.class, () -> view.scan(b("a"), b("z"), ALL));
  }

  protected void write(Batch batch) {
    store().write(batch);
  }

  protected @Nullable String get(String key) {
    byte[] value = store().get(b(key));
    return value == null ? null : s(value);
  }

  public static byte[] b(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public static String s(byte @Nullable [] bytes) {
    return bytes == null ? "<absent>" : new String(bytes, StandardCharsets.UTF_8);
  }

  private List<String> scan(byte[] from, byte[] to, PageLimit limit) {
    return scan(from, to, ScanOrder.FORWARD, limit);
  }

  private List<String> reverse(byte[] from, byte[] to, PageLimit limit) {
    return scan(from, to, ScanOrder.REVERSE, limit);
  }

  private List<String> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit) {
    try (RowStore.View view = store().snapshot()) {
      return view.scan(from, to, order, limit).stream().map(RowStoreContract::show).toList();
    }
  }

  private static String show(Entry entry) {
    return s(entry.key()) + "=" + s(entry.value());
  }
}
