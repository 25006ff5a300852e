package io.capstan.server.eventual.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.storage.ScanOrder;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RowPageTest {
  private static final long MANY = 1 << 20;

  private static ByteString key(String key) {
    return ByteString.copyFromUtf8(key);
  }

  /** Parses an entry of four bytes. For example, {@code a1} is key a, written at time 1. */
  private static RowPage.Entry entry(String text) {
    Stamp stamp = new Stamp(new HybridTime(text.charAt(1) - '0'), 0, 0, 0);
    return new RowPage.Entry(
        key(text.substring(0, 1)), Row.of(stamp, ByteString.copyFromUtf8(text + "!")));
  }

  /** Parses a page: its rows, optionally followed by a bar and the next key. */
  private static RowPage page(String text) {
    String[] subranges = text.split("\\|", 2);
    List<RowPage.Entry> rows =
        Stream.of(subranges[0].split(" ", -1))
            .filter(row -> !row.isEmpty())
            .map(RowPageTest::entry)
            .toList();
    return new RowPage(rows, subranges.length == 1 ? null : key(subranges[1]));
  }

  private static String show(RowPage page) {
    String rows =
        page.rows().stream()
            .map(row -> row.row().payload().toStringUtf8().substring(0, 2))
            .collect(Collectors.joining(" "));
    return page.next() == null ? rows : rows + "|" + page.next().toStringUtf8();
  }

  private static String merged(int rowsMax, long bytesMax, String... pages) {
    return show(
        RowPage.merge(
            Stream.of(pages).map(RowPageTest::page).toList(),
            ScanOrder.FORWARD,
            rowsMax,
            bytesMax));
  }

  @Test
  void aMergedPageHasTheNewestRowOfEachKey() {
    assertEquals("a3 b2 c1", merged(9, MANY, "a1 b2", "a3 c1", "a2 b1"));
  }

  @Test
  void aMergedPageEndsAtTheEarliestPageBoundary() {
    assertEquals("a2 b1|c", merged(9, MANY, "a1 b1|c", "a2 b1 c1 d1|e", "a1 d1"));
    assertEquals("|b", merged(9, MANY, "|b", "b1 c1", "c1|d"));
  }

  @Test
  void aMergedPageEndsAtTheRowLimit() {
    assertEquals("a1 b1|c", merged(2, MANY, "a1 d1|e", "b1 e1|f", "c1 f1|g"));
    assertEquals("a1 b1 c1", merged(3, MANY, "a1", "b1", "c1"));
  }

  @Test
  void aMergedPageEndsAfterTheRowThatReachesTheByteLimit() {
    assertEquals("a1 b1|c", merged(9, 5, "a1 d1|e", "b1 e1|f", "c1 f1|g"));
    assertEquals("a1 b1|c", merged(9, 8, "a1 b1 c1", "a1", "b1"));
    assertEquals("a1 b1 c1", merged(9, 9, "a1 b1 c1", "a1", "b1"));
    assertEquals("a1|b", merged(9, 1, "a1 b1", "a1", ""));
  }

  /** Each of three replicas has missing rows, stale rows and random page sizes. */
  @ParameterizedTest
  @EnumSource
  void pagingReturnsTheNewestRowOfEveryKeyOnce(ScanOrder order) {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      List<NavigableMap<String, String>> replicas = new ArrayList<>();
      NavigableMap<String, String> latest = new TreeMap<>();
      for (int i = 0; i < 3; i++) {
        NavigableMap<String, String> rows = new TreeMap<>();
        for (char key = 'a'; key < 'p'; key++) {
          if (random.nextBoolean()) {
            rows.put("" + key, "" + key + random.nextInt(10));
            latest.merge("" + key, rows.get("" + key), (a, b) -> a.compareTo(b) > 0 ? a : b);
          }
        }
        replicas.add(rows);
      }
      assertEquals(
          String.join(" ", inOrder(latest, order).values()),
          scanAll(replicas, order, random),
          "seed " + seed);
    }
  }

  private static NavigableMap<String, String> inOrder(
      NavigableMap<String, String> rows, ScanOrder order) {
    return order == ScanOrder.FORWARD ? rows : rows.descendingMap();
  }

  private static String scanAll(
      List<NavigableMap<String, String>> replicas, ScanOrder order, Random random) {
    List<String> seen = new ArrayList<>();
    String from = order == ScanOrder.FORWARD ? "a" : "z";
    while (from != null) {
      String start = from;
      int rowsMax = 1 + random.nextInt(4);
      int bytesMax = 1 + random.nextInt(16);
      RowPage page =
          RowPage.merge(
              replicas.stream()
                  .map(rows -> replicaPage(inOrder(rows, order), start, 1 + random.nextInt(5)))
                  .toList(),
              order,
              rowsMax,
              bytesMax);
      assertTrue(page.rows().size() <= rowsMax && (page.rows().size() - 1) * 4 < bytesMax);
      page.rows().forEach(row -> seen.add(row.row().payload().toStringUtf8().substring(0, 2)));
      from = page.next() == null ? null : page.next().toStringUtf8();
    }
    return String.join(" ", seen);
  }

  private static RowPage replicaPage(NavigableMap<String, String> rows, String start, int count) {
    List<Map.Entry<String, String>> left = List.copyOf(rows.tailMap(start).entrySet());
    String shown =
        left.stream().limit(count).map(Map.Entry::getValue).collect(Collectors.joining(" "));
    return page(left.size() <= count ? shown : shown + "|" + left.get(count).getKey());
  }
}
