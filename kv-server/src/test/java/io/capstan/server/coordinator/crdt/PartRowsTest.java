package io.capstan.server.coordinator.crdt;

import static io.capstan.server.coordinator.Operations.text;
import static io.capstan.server.coordinator.ThreeCrdtNodes.delete;
import static io.capstan.server.coordinator.ThreeCrdtNodes.get;
import static io.capstan.server.coordinator.ThreeCrdtNodes.header;
import static io.capstan.server.coordinator.ThreeCrdtNodes.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.ThreeCrdtNodes;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.core.crdt.Part;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Quorum;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** CRDTs as clients of release 2 use them: through scans, puts and deletes of part rows. */
@Timeout(60)
class PartRowsTest {
  private static final CrdtKey CART = new CrdtKey(text("cart"), PartKey.Kind.VALUE);
  private static final CrdtKey HITS = new CrdtKey(text("hits"), PartKey.Kind.COUNT);

  private final ThreeCrdtNodes nodes = new ThreeCrdtNodes();

  @AfterEach
  void close() {
    nodes.close();
  }

  private static final CrdtKey TAGS = new CrdtKey(text("cart"), PartKey.Kind.ELEMENT);

  private List<ScanResult.Row> scan(Scan.Builder scan, boolean reverse) {
    scan.clearSlices()
        .addAllSlices(Stream.of(CART, HITS).map(crdt -> nodes.key(crdt.row()).slice()).toList());
    List<ScanResult.Row> rows = new ArrayList<>();
    while (true) {
      Outcome outcome =
          nodes.run(
              reverse
                  ? Operation.newBuilder().setReverseScan(scan)
                  : Operation.newBuilder().setScan(scan));
      ScanResult page = reverse ? outcome.getReverseScan() : outcome.getScan();
      rows.addAll(page.getRowsList());
      if (page.getNext().isEmpty()) {
        return rows;
      }
      var unused = reverse ? scan.setEnd(page.getNext()) : scan.setStart(page.getNext());
    }
  }

  private List<ScanResult.Row> scan(ByteString prefix) {
    return scan(Scan.newBuilder().setPrefix(prefix), false);
  }

  private static List<String> texts(List<ScanResult.Row> rows) {
    return rows.stream().map(row -> row.getValue().toStringUtf8()).toList();
  }

  private long putPart(CrdtKey crdt, String name, String value) {
    PartKey part = PartKey.near(crdt.key(), crdt.kind(), text(name), 1L << 55);
    nodes.run(put(part.row(), text(value)));
    return part.id();
  }

  @ParameterizedTest
  @CsvSource({"1, false", "2, false", "1000, false", "1, true", "3, true", "1000, true"})
  void aScanReturnsEveryEntryOnceAtAnyPageSize(int limit, boolean reverse) {
    nodes.add(TAGS, "a", "a");
    putPart(TAGS, "b", "b");
    nodes.add(TAGS, "c", "c", putPart(TAGS, "c", "replaced"));
    putPart(TAGS, "d", "d");
    nodes.add(TAGS, "e", "e");
    nodes.add(CART, "", "sibling");
    nodes.addOnce(HITS, "folded", 10);
    nodes.fold(HITS);
    nodes.fold(HITS);
    nodes.contribute(HITS, 1, 1, 5);
    nodes.addOnce(HITS, "recent", 1);
    List<String> found = new ArrayList<>(texts(scan(Scan.newBuilder().setLimit(limit), reverse)));
    if (reverse) {
      Collections.reverse(found);
    }
    assertEquals(List.of("a", "b", "c", "d", "e", "sibling", "15", "1"), found);
  }

  @Test
  void nameAndKeysOnlyScansIncludeEntriesOfTheStateRow() {
    nodes.add(TAGS, "a", "1");
    nodes.add(TAGS, "b", "2");
    assertEquals(List.of("2"), texts(scan(PartKey.prefix(TAGS.key(), TAGS.kind(), text("b")))));
    assertEquals(List.of("", ""), texts(scan(Scan.newBuilder().setKeysOnly(true), false)));
  }

  @Test
  void release2AndCurrentClientsReplaceEachOthersValues() {
    nodes.add(CART, "", "new");
    ByteString shown = scan(CART.prefix()).get(0).getKey();
    long old = putPart(CART, "", "old");
    assertTrue(nodes.run(delete(shown)).getDelete().getExisted());
    assertEquals(List.of("old"), nodes.values(CART));
    nodes.add(CART, "", "newer", old);
    assertEquals(List.of("newer"), texts(scan(CART.prefix())));
  }

  @Test
  void release2WritesCreateNoStateRowAndBypassItsSizeLimit() {
    for (int i = 0; i < 9; i++) {
      nodes.run(
          put(
              PartKey.near(CART.key(), CART.kind(), ByteString.EMPTY, (1L << 55) + (i << 20)).row(),
              ByteString.copyFrom(new byte[1_000_000])));
    }
    assertTrue(nodes.run(get(CART.row())).getGet().getCrdt().getTooLarge());
    List<ScanResult.Row> rows = scan(CART.prefix());
    assertEquals(9, rows.size());
    rows.forEach(row -> nodes.run(delete(row.getKey())));
    assertEquals(Optional.empty(), nodes.n1.held(nodes.key(CART.row())));
  }

  @Test
  void aFoldedRequestIdCountsOnceWhenRelease2RepeatsIt() {
    ByteString request = Part.request(HITS.key(), text("order")).row();
    for (int fold = 0; fold < 3; fold++) {
      nodes.run(put(request, text("10")));
      nodes.fold(HITS);
      assertEquals(List.of("10"), texts(scan(HITS.prefix())));
    }
  }

  @Test
  void deletingTheScannedRowsDeletesACounterPermanently() {
    nodes.contribute(HITS, 1, 1, 100);
    nodes.addOnce(HITS, "order", 10);
    scan(HITS.prefix()).forEach(row -> nodes.run(delete(row.getKey())));
    assertEquals(List.of(), scan(HITS.prefix()));
    nodes.contribute(HITS, 1, 2, 101);
    assertEquals(1, nodes.count(HITS));
    nodes.addOnce(HITS, "later", 1);
    for (int fold = 0; fold < 3; fold++) {
      nodes.fold(HITS);
      assertEquals(2, nodes.count(HITS));
    }
  }

  @Test
  void writingTheScannedRowsBackChangesNothing() {
    nodes.add(CART, "", "a");
    nodes.contribute(HITS, 1, 1, 100);
    nodes.addOnce(HITS, "order", 10);
    scan(ByteString.EMPTY).forEach(row -> nodes.run(put(row.getKey(), row.getValue())));
    assertEquals(List.of("a"), nodes.values(CART));
    assertEquals(110, nodes.count(HITS));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aRestoredRequestIdCountsOnceAtEveryFoldStage(int folds) {
    nodes.addOnce(HITS, "order", 10);
    for (int fold = 0; fold < folds; fold++) {
      nodes.fold(HITS);
    }
    nodes.run(put(Part.share(HITS.key()).row(), text("10")));
    nodes.run(put(Part.marker(Part.request(HITS.key(), text("order"))).row(), text("10")));
    for (int fold = 0; fold < 3; fold++) {
      nodes.addOnce(HITS, "order", 10);
      assertEquals(10, nodes.count(HITS));
      nodes.fold(HITS);
    }
  }

  @Test
  void loadingARemovedEntryIsReportedAsSuperseded() {
    long a = nodes.add(TAGS, "a", "a");
    nodes.add(TAGS, "b", "b");
    List<ScanResult.Row> exported = scan(TAGS.prefix());
    nodes.remove(TAGS, a);
    assertTrue(isSuperseded(exported.get(0)));
    assertFalse(isSuperseded(exported.get(1)));
    assertEquals(List.of("b"), nodes.values(TAGS));

    nodes.fold(TAGS);
    nodes.fold(TAGS);
    assertFalse(isSuperseded(exported.get(0)), "the state has forgotten the removal");
    nodes.fold(TAGS);
    assertEquals(List.of("a", "b"), nodes.values(TAGS));
  }

  private boolean isSuperseded(ScanResult.Row row) {
    return nodes.run(put(row.getKey(), row.getValue())).getPut().getSuperseded();
  }

  @Test
  void aChangedAmountDoesNotCountAgainAfterItsRowIsDeleted() {
    nodes.addOnce(HITS, "vote", 1);
    nodes.fold(HITS);
    nodes.addOnce(HITS, "vote", 5);
    scan(HITS.prefix()).forEach(row -> nodes.run(delete(row.getKey())));
    for (int fold = 0; fold < 4; fold++) {
      nodes.addOnce(HITS, "vote", 5);
      assertEquals(0, nodes.count(HITS));
      nodes.fold(HITS);
    }
  }

  /** Returns the header that all attempts of one write share. */
  private OperationHeader.Builder stamped() {
    return header(Level.LEVEL_EVENTUAL, Quorum.QUORUM_MAJORITY)
        .setStamp(EventualContext.bytes(nodes.stamper.next(nodes.nowMillis)));
  }

  @Test
  void aDelayedAttemptToDeleteACounterLeavesLaterAdditions() {
    nodes.contribute(HITS, 1, 1, 100);
    OperationHeader.Builder attempt = stamped();
    Operation.Builder deletion = delete(Part.share(HITS.key()).row());
    nodes.run(attempt, deletion);
    nodes.contribute(HITS, 1, 2, 101);
    nodes.run(attempt, deletion);
    assertEquals(1, nodes.count(HITS));

    nodes.run(deletion);
    assertEquals(0, nodes.count(HITS));
    nodes.contribute(HITS, 1, 3, 103);
    assertTrue(nodes.run(attempt, deletion).outcome().getDelete().getSuperseded());
    assertEquals(List.of("2"), texts(scan(HITS.prefix())));
  }

  @Test
  void aDelayedAttemptToDeleteARequestIdLeavesALaterAmount() {
    nodes.addOnce(HITS, "vote", 1);
    OperationHeader.Builder attempt = stamped();
    Operation.Builder deletion = delete(Part.request(HITS.key(), text("vote")).row());
    nodes.run(attempt, deletion);
    nodes.nowMillis++;
    nodes.addOnce(HITS, "vote", 5);
    Outcome delayed = nodes.run(attempt, deletion).outcome();
    assertEquals(4, nodes.count(HITS));
    assertTrue(delayed.getDelete().getSuperseded());
  }

  @Test
  void aDelayedAttemptToRestoreACounterLeavesLaterAdditions() {
    OperationHeader.Builder attempt = stamped();
    Operation.Builder restore = put(Part.share(HITS.key()).row(), text("10"));
    nodes.run(attempt, restore);
    nodes.contribute(HITS, 1, 1, 1);
    nodes.run(attempt, restore);
    assertEquals(11, nodes.count(HITS));
  }

  @Test
  void aRestoredCounterCanBeDeletedAndRestoredAgain() {
    ByteString share = Part.share(HITS.key()).row();
    for (int round = 1; round <= 3; round++) {
      nodes.contribute(HITS, round, 1, 1);
      nodes.run(put(share, text("10")));
      assertEquals(10, nodes.count(HITS));
      nodes.run(delete(share));
      assertEquals(0, nodes.count(HITS));
      nodes.fold(HITS);
    }
  }
}
