package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.MergedBatch.Source;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.v1.Conflict;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One node's journal of writes that lost under last-write-wins. */
class ConflictJournalTest {
  private static final int KEYSPACE = 2;
  private static final int BYTES_MAX = 3000;

  private final MemoryRowStore store = new MemoryRowStore();
  private final int[] entriesMax = {100};
  private ConflictJournal journal = start();

  @AfterEach
  void close() {
    store.close();
  }

  private ConflictJournal start() {
    return new ConflictJournal(
        store, keyspace -> keyspace == KEYSPACE ? entriesMax[0] : 0, BYTES_MAX);
  }

  private static Stamp at(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
  }

  private static ReplicaKey key(int keyspace, String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    return new ReplicaKey(keyspace, Token.sliceOf(bytes.toByteArray()), bytes);
  }

  /** Returns a write whose writer had seen the version at {@code seen}, or none if null. */
  private static Row write(long millis, @Nullable Long seen) {
    return Row.of(at(millis), ByteString.copyFromUtf8("v" + millis))
        .withSeen(seen == null ? null : at(seen));
  }

  private static Row blind(long millis) {
    return write(millis, null);
  }

  private static Task task(ReplicaKey key, Row row) {
    return new Task(
        new DiskKey(key.toBytes()),
        row,
        null,
        Source.WRITE,
        Duration.ZERO,
        new CompletableFuture<>());
  }

  private void inOneBatch(Task... tasks) {
    TestWriters.writeBatch(store, journal, List.of(tasks));
  }

  /** Writes each row in a separate batch. */
  private void arrive(String key, Row... rows) {
    for (Row row : rows) {
      inOneBatch(task(key(KEYSPACE, key), row));
    }
  }

  private ListConflictsResponse page(ListConflictsRequest.Builder request) {
    return new ConflictPages(store, new SliceRows(store)).page(KEYSPACE, request.build());
  }

  /** Returns the losing values, in order. */
  private List<String> lost() {
    return lost(page(ListConflictsRequest.newBuilder()));
  }

  private static List<String> lost(ListConflictsResponse page) {
    return page.getConflictsList().stream()
        .map(conflict -> conflict.getLost().getValue().toStringUtf8())
        .toList();
  }

  @Test
  void blindlyOverwrittenAndSupersededWritesAreJournaled() {
    arrive("k", blind(5), blind(9), blind(7));
    assertEquals(List.of("v5", "v7"), lost());
    Conflict first = page(ListConflictsRequest.newBuilder()).getConflicts(0);
    assertEquals("k", first.getKey().toStringUtf8());
    assertEquals(ByteString.copyFrom(at(9).toBytes()), first.getLostTo());
    assertEquals("v9", first.getPresent().getValue().toStringUtf8());
    assertEquals(2, journal.journalled());
  }

  @Test
  void conflictsWithinOneBatchAreJournaled() {
    ReplicaKey key = key(KEYSPACE, "k");
    inOneBatch(
        task(key, blind(5)), task(key, blind(9)), task(key, blind(7)), task(key, write(10, 9L)));
    assertEquals(List.of("v5", "v7"), lost());
  }

  @Test
  void causallyOrderedWritesDoNotConflictInAnyArrivalOrder() {
    arrive("in order", blind(5), write(6, 5L), write(7, 6L));
    journal = start();
    arrive("reversed", write(7, 6L), write(6, 5L), blind(5));
    journal = start();
    arrive("the first comes again", blind(5), write(6, 5L), blind(5));
    assertEquals(List.of(), lost());
  }

  @Test
  void aConflictIsWithdrawnWhenAWriteComesThatHadSeenIt() {
    arrive("k", blind(5), write(7, 6L));
    assertEquals(List.of("v5"), lost());
    arrive("k", write(6, 5L));
    assertEquals(List.of(), lost());
    assertEquals(0, journal.evicted());
  }

  @Test
  void seeingALaterVersionDoesNotImplySeeingAnEarlierOne() {
    arrive("k", blind(5), write(9, 7L));
    assertEquals(List.of("v5"), lost());
  }

  @Test
  void duplicateWritesAddNoEntries() {
    arrive("k", blind(5), blind(5), blind(9), blind(5), blind(5));
    assertEquals(List.of("v5"), lost());
    journal = start();
    arrive("k", blind(5));
    assertEquals(1, lost().size());
    assertEquals(0, journal.journalled());
  }

  @Test
  void theOldestEntriesAreEvictedAndCounted() {
    entriesMax[0] = 2;
    arrive("a", blind(5), blind(9));
    arrive("b", blind(4), blind(9));
    arrive("c", blind(3), blind(9));
    assertEquals(List.of("v4", "v3"), lost());
    assertEquals(1, journal.evicted());
  }

  @Test
  void afterARestartEntriesAreEvictedInTimestampOrder() {
    arrive("a", blind(5), blind(9));
    arrive("b", blind(4), blind(9));
    entriesMax[0] = 2;
    journal = start();
    arrive("c", blind(6), blind(9));
    assertEquals(List.of("v5", "v6"), lost());
  }

  @Test
  void entriesOverTheByteLimitAreEvicted() {
    ByteString third = ByteString.copyFrom(new byte[BYTES_MAX / 3]);
    for (int i = 1; i <= 4; i++) {
      arrive("k", Row.of(at(i), third.concat(ByteString.copyFromUtf8("" + i))));
    }
    assertEquals(3, journal.journalled());
    assertEquals(1, journal.evicted());
    assertEquals(2, lost().size());
  }

  @Test
  void aDisabledJournalRecordsNothingAndIsCleared() {
    ReplicaKey other = key(KEYSPACE + 1, "k");
    inOneBatch(task(other, blind(5)), task(other, blind(9)));
    assertEquals(0, journal.journalled());
    arrive("k", blind(5), blind(9));
    entriesMax[0] = 0;
    journal.removeDropped(keyspace -> false);
    assertEquals(List.of(), lost());
    assertEquals(1, journal.evicted());
  }

  @Test
  void nothingIsEvictedWhileTheLimitIsUnknown() {
    arrive("k", blind(5), blind(9));
    entriesMax[0] = -1;
    journal.removeDropped(keyspace -> false);
    assertEquals(List.of("v5"), lost());
  }

  @Test
  void entriesAreRemovedWithTheirSliceOrKeyspace() {
    arrive("a", blind(5), blind(9));
    arrive("b", blind(4), blind(9));
    journal.removeSlice(key(KEYSPACE, "a").slice());
    assertEquals(List.of("v4"), lost());
    assertEquals(1, journal.evicted());
    journal.removeDropped(keyspace -> keyspace == KEYSPACE);
    assertEquals(List.of(), lost());
    assertEquals(1, journal.evicted(), "a drop does not count as an eviction");
  }

  @Test
  void conflictsAreListedByPageKeyAndPrefix() {
    List<String> keys = List.of("a", "a\0", "ab", "b");
    for (String key : keys) {
      arrive(key, blind(5), blind(6), blind(9));
    }
    List<String> seen = new ArrayList<>();
    ByteString start = ByteString.EMPTY;
    do {
      ListConflictsResponse page =
          page(ListConflictsRequest.newBuilder().setStart(start).setLimit(3));
      assertTrue(page.getConflictsCount() <= 3);
      page.getConflictsList().forEach(each -> seen.add(each.getKey().toStringUtf8()));
      start = page.getNext();
    } while (!start.isEmpty());
    assertEquals(keys.stream().flatMap(key -> List.of(key, key).stream()).toList(), seen);
    ByteString a = ByteString.copyFromUtf8("a");
    assertEquals(6, page(ListConflictsRequest.newBuilder().setPrefix(a)).getConflictsCount());
    assertEquals(2, page(ListConflictsRequest.newBuilder().setKey(a)).getConflictsCount());
  }

  @Test
  void valuesAreTruncatedToTheRequestedLength() {
    arrive("k", blind(5), blind(9));
    Conflict cut = page(ListConflictsRequest.newBuilder().setValueBytesMax(1)).getConflicts(0);
    assertEquals("v", cut.getLost().getValue().toStringUtf8());
    assertEquals(2, cut.getLost().getValueBytes());
    assertFalse(cut.getLost().getDeleted());
  }
}
