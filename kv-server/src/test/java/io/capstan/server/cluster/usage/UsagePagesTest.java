package io.capstan.server.cluster.usage;

import static io.capstan.server.cluster.usage.StoredKeyspaces.EVENTUAL;
import static io.capstan.server.cluster.usage.StoredKeyspaces.SIBLINGS;
import static io.capstan.server.cluster.usage.StoredKeyspaces.STRONG;
import static io.capstan.server.cluster.usage.StoredKeyspaces.zeros;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.Keyspace;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.SliceRange;
import io.capstan.v1.UsageCursor;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UsagePagesTest {
  private StoredKeyspaces stored;
  private UsagePages pages;
  private long throttledBytes;
  private int pagesRead;

  @BeforeEach
  void open(@TempDir Path directory) {
    stored = new StoredKeyspaces(directory);
    // The throttle allows 200 kB a second, so a page ends after about 100 kB.
    pages =
        new UsagePages(
            () -> stored.state,
            stored,
            () -> Instant.ofEpochMilli(throttledBytes / 200),
            bytes -> throttledBytes += bytes,
            Runnable::run);
  }

  @AfterEach
  void close() {
    stored.close();
  }

  @Test
  void throttledPagesCountEveryRowOnceInBothModes() {
    for (Keyspace keyspace : List.of(STRONG, EVENTUAL)) {
      stored.put(keyspace, "a/x/", 3000, i -> zeros(10));
      stored.put(keyspace, "a/y/", 3, i -> zeros(200_000));
      stored.put(keyspace, "b:", 2000, i -> zeros(10));
      stored.put(keyspace, "c", 7, i -> zeros(10));
      pagesRead = 0;
      assertEquals(Map.of("a/", 3003L, "b:", 2000L, "", 7L), rows(request(keyspace)));
      assertTrue(pagesRead > 5, pagesRead + " pages");
      assertEquals(
          Map.of("a/x/", 3000L, "a/y/", 3L), rows(request(keyspace).setPrefix(text("a/"))));
    }
  }

  @Test
  void aCursorSurvivesASplitOfItsShard() {
    stored.put(STRONG, "a/", 5000, i -> zeros(10));
    MeasureUsageResponse first = page(request(STRONG));
    stored.holdings.put(
        STRONG,
        List.of(
            new Holding(SliceRanges.between(0, 100), 0, 0, true),
            new Holding(SliceRanges.between(100, 256), 0, 0, true)));

    long rest = 5000 - first.getGroups(0).getRows();
    assertEquals(Map.of("a/", rest), rows(request(STRONG).setCursor(first.getRest(0))));
  }

  @Test
  void aSetThatSpansPagesIsOneRow() {
    for (int i = 0; i < 2000; i++) {
      PartKey part = PartKey.near(text("s/\0set"), PartKey.Kind.ELEMENT, text("e" + i), i);
      stored.put(SIBLINGS, part.row(), zeros(0));
    }
    assertEquals(Map.of("s/\0", 1L), rows(request(SIBLINGS).setPrefix(text("s/\0"))));
  }

  @Test
  void keysAreGroupedByLevelsTupleComponentsOrTags() {
    assertEquals("a/b:", group("a/b:c/d", request(STRONG).setDepth(2)));
    assertEquals("a/", group("a/b", request(STRONG).setDepth(5)));
    assertEquals("a/b--", group("a/b--c--d", request(STRONG).setDelimiter(text("--"))));
    assertEquals("{a/b#}", group("{a/b#}c#", request(STRONG)));
    assertEquals("u7", group("cart:{u7}:1", request(STRONG).setByTag(true)));
    assertEquals("", group("cart:{}:1", request(STRONG).setByTag(true)));
  }

  @Test
  void aSliceThatTheNodeLacksAndABadCursorAreRefused() {
    stored.holdings.put(EVENTUAL, List.of(Holding.ofEventual(SliceRanges.between(1, 256))));
    assertEquals(Failure.UNAVAILABLE, failure(request(EVENTUAL)));
    var beyond =
        UsageCursor.newBuilder().setSlices(SliceRange.newBuilder().setFirst(255).setCount(2));
    assertEquals(Failure.INVALID_ARGUMENT, failure(request(EVENTUAL).setCursor(beyond)));
  }

  private Failure failure(MeasureUsageRequest.Builder request) {
    return CapstanException.from(assertThrows(RuntimeException.class, () -> page(request)))
        .failure();
  }

  private static String group(String key, MeasureUsageRequest.Builder request) {
    return KeyGroups.of(text(key), request.build()).toStringUtf8();
  }

  private static MeasureUsageRequest.Builder request(Keyspace keyspace) {
    return MeasureUsageRequest.newBuilder().setKeyspace(keyspace.getName());
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private MeasureUsageResponse page(MeasureUsageRequest.Builder request) {
    pagesRead++;
    return pages.page(request.build()).toCompletableFuture().join();
  }

  private Map<String, Long> rows(MeasureUsageRequest.Builder first) {
    Map<String, Long> rows = new TreeMap<>();
    Queue<MeasureUsageRequest.Builder> left = new ArrayDeque<>(List.of(first));
    while (!left.isEmpty()) {
      MeasureUsageResponse page = page(left.remove());
      page.getGroupsList()
          .forEach(g -> rows.merge(g.getName().toStringUtf8(), g.getRows(), Long::sum));
      page.getRestList().forEach(rest -> left.add(first.clone().setCursor(rest)));
    }
    return rows;
  }
}
