package io.capstan.server.strong.apply;

import static io.capstan.server.strong.apply.Replica.KEYS;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static io.capstan.server.strong.apply.StoredIndexes.configure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.IndexRange;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Effect;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.core.index.IndexKeys;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.apply.RowReader.IndexPage;
import io.capstan.server.strong.apply.RowReader.IndexScan;
import io.capstan.server.strong.apply.RowReader.ScanLimit;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The edges of a shard's secondary indexes. {@link IndexModelTest} covers ordinary logs. */
class IndexesTest {
  private static final IndexDefinition INDEX = StoredIndexes.index(1, "/n");
  private static final IndexScan ALL =
      new IndexScan(
          KEYSPACE, IndexRange.of(INDEX, IndexQuery.getDefaultInstance()), null, key -> true);
  private static final ScanLimit PAGE = new ScanLimit(100, 1 << 20, false);

  /** A value with 300 entries, and twice as many under a key with a tag. */
  private static final String WIDE = "{\"n\":" + IntStream.range(0, 300).boxed().toList() + "}";

  private final RowStore store = new MemoryRowStore();
  private final Replica replica = new Replica(store);
  private final StoredIndexes stored = new StoredIndexes(store, KEYS, KEYSPACE);

  @Test
  void anEmptyKeyspaceIsReadyInTheEntryThatConfiguresIt() {
    assertEquals(Failure.INDEX_BUILDING, refusal());
    assertEquals(0, replica.one(configure(KEYSPACE, 1, INDEX)).getNumber());
    assertEquals(new IndexPage(List.of(), null), query());
  }

  @Test
  void aRowOfTheSameEntryNeedsABuild() {
    assertEquals(1, replica.apply(put("a", 1), configure(KEYSPACE, 1, INDEX)).get(1).getNumber());
    assertEquals(Failure.INDEX_BUILDING, refusal());
    assertEquals(1, replica.one(IndexCommands.build(KEYSPACE, 10)).getNumber());
    stored.assertExact();
  }

  @Test
  void aDroppedIndexLeavesOnlyTheHeadAndLateCommandsDoNotReviveIt() {
    replica.apply(configure(KEYSPACE, 1, INDEX), put("{t}a", 1));
    replica.apply(put("b", 2), configure(KEYSPACE, 2));
    replica.apply(configure(KEYSPACE, 1, INDEX), IndexCommands.build(KEYSPACE, 10), put("c", 3));

    assertEquals(Set.of(IndexKeys.HEAD), stored.records());
    assertEquals(Failure.INDEX_UNKNOWN, refusal());
  }

  @Test
  void aDroppedKeyspaceLeavesNoRecords() {
    replica.apply(configure(KEYSPACE, 1, INDEX), put("a", 1));
    replica.apply(put("b", 1), Commands.drop(KEYSPACE), configure(KEYSPACE, 2, INDEX));

    assertEquals(Set.of(), stored.records());
    assertNull(replica.applier.indexes().get(KEYSPACE));
    assertEquals(Failure.KEYSPACE_GONE, refusal());
  }

  @Test
  void aRemovedShardLeavesNoRecords() {
    replica.apply(configure(KEYSPACE, 1, INDEX), put("a", 1));
    ShardContents.remove(store, KEYS);
    assertEquals(Set.of(), stored.records());
  }

  @Test
  void releaseFourStopsAtBothCommands() {
    assertEquals(4, EntryCodec.encode(Commands.entry(0, configure(KEYSPACE, 1, INDEX)))[0]);
    assertEquals(4, EntryCodec.encode(Commands.entry(0, IndexCommands.build(KEYSPACE, 1)))[0]);
  }

  @Test
  void aPutThatKeepsItsFieldsWritesNoIndexRecord() {
    replica.apply(configure(KEYSPACE, 1, INDEX), put("{t}a", 1));
    ShardIndexes indexes = new ShardIndexes(KEYS);
    indexes.restore(new LiveView(store));
    var rows = new PendingRows(store, KEYS, ExpiryIndex.empty(KEYS), indexes, true);
    ByteString key = Commands.text("{t}a");
    rows.change(KEYSPACE, key, new Effect.Store(Objects.requireNonNull(stored.rows().get(key))));
    var batch = new RowStore.Batch();
    rows.addTo(batch);

    assertEquals(1, batch.changes().size());
  }

  @Test
  void aCorruptEntryFailsItsQueryAndChangesTheDigest() {
    RowStore healthyStore = new MemoryRowStore();
    Replica healthy = new Replica(healthyStore);
    List.of(replica, healthy)
        .forEach(each -> each.apply(configure(KEYSPACE, 1, INDEX), put("a", 1)));
    ByteString entry = IndexKeys.entries(1, null).concat(query().rows().get(0).sortKey());
    byte[] key = KEYS.index(KEYSPACE, entry).toBytes();
    byte[] value = Objects.requireNonNull(store.get(key)).clone();
    value[2]++;
    store.write(new RowStore.Batch().put(key, value));

    assertThrows(CorruptRowException.class, this::query);
    assertNotEquals(healthy.digest().sha256(), replica.digest().sha256());
  }

  @Test
  void aPageEndsAfterSkippingManyEntries() {
    replica.apply(configure(KEYSPACE, 1, INDEX));
    replica.apply(commands(40, i -> wide("k" + i, 0)));

    IndexPage page = query();

    assertEquals(40, page.rows().size());
    assertNotNull(page.last(), "12,000 entries are too many for one page");
  }

  @Test
  void writesBeyondTheBudgetAreRefusedOnlyInIndexedKeyspacesAndSucceedInARetry() {
    replica.apply(configure(KEYSPACE, 1, INDEX));
    long session = replica.openSession();
    Command[] commands = commands(400, i -> wide("{t}" + i, 0));
    Command late = Commands.by(session, 1, 1, put("late", 1));
    commands[396] = late;
    commands[397] = Commands.pack(List.of(put("packed", 1)));
    commands[398] = transaction(Commands.put("decided", "{}"));
    commands[399] = Commands.in(KEYSPACE + 1, Commands.put("other", WIDE));

    List<WriteOutcome> outcomes = replica.apply(commands);

    assertTrue(outcomes.get(0).getApplied());
    assertEquals(Failure.OVERLOADED.proto(), outcomes.get(396).getError());
    assertEquals(Failure.OVERLOADED.proto(), outcomes.get(397).getParts(0).getError());
    assertEquals(Failure.OVERLOADED.proto(), outcomes.get(398).getError());
    assertTrue(outcomes.get(399).getApplied());
    assertNull(replica.get("late"));
    assertTrue(replica.one(late).getApplied());
    assertTrue(replica.one(commands[398]).getApplied());
  }

  @Test
  void buildsRangeDeletionsAndExpiriesLeaveRowsWithManyEntriesForLaterEntries() {
    replica.apply(commands(200, i -> wide("{t}" + i, i % 2 == 0 ? 9000 : 50)));
    replica.apply(configure(KEYSPACE, 1, INDEX));
    long built = replica.one(IndexCommands.build(KEYSPACE, 1000)).getNumber();
    assertTrue(built > 0 && built < 100, built + " rows");
    replica.apply(IndexCommands.build(KEYSPACE, 1000));
    replica.apply(IndexCommands.build(KEYSPACE, 1000));

    replica.apply(Commands.entry(50));
    assertTrue(stored.rows().size() > 100 && replica.applier.hasExpiryBacklog());
    replica.apply(Commands.entry(50));
    assertEquals(100, stored.rows().size());

    Command deletion = Commands.deleteRangeIn(KEYSPACE, DeleteRange.newBuilder());
    assertFalse(replica.one(deletion).getNext().isEmpty());
    stored.assertExact();
    assertTrue(replica.one(deletion).getNext().isEmpty());
    assertEquals(Set.of(IndexKeys.HEAD), stored.records());
  }

  @Test
  void aViewKeepsItsEntriesAndItsWindowHasThoseOfChangedRows() {
    replica.apply(configure(KEYSPACE, 1, INDEX), put("moved", 1), put("same", 2), put("idle", 3));
    IndexPage before = query();
    try (ReadView view = openView()) {
      replica.apply(put("moved", 4), put("same", 2));
      view.window().end();

      assertEquals(before, view.query(ALL, PAGE));
      assertEquals(List.of(true, true, false), changed(view, before));
      assertEquals(List.of(true, false, true), changed(view, query()));
      assertFalse(view.window().hasNewIntent(row -> true));
    }
  }

  @Test
  void aDropOfTheIndexInvalidatesAWindow() {
    replica.apply(configure(KEYSPACE, 1, INDEX));
    try (ReadView view = openView()) {
      replica.apply(configure(KEYSPACE, 2), put("unrecorded", 1));
      view.window().end();
      assertTrue(view.window().changedAnyEntry(entry -> true));
    }
  }

  private static List<Boolean> changed(ReadView view, IndexPage page) {
    return page.rows().stream()
        .map(row -> new ViewWindow.Entry(KEYSPACE, 1, row.sortKey(), row.key()))
        .map(entry -> view.window().changedAnyEntry(entry::equals))
        .toList();
  }

  private ReadView openView() {
    return new ShardRows(store, KEYS, replica.applier)
        .openView(ReadView.Mode.WATCHING)
        .toCompletableFuture()
        .join();
  }

  private IndexPage query() {
    return replica.rows.query(ALL, PAGE).rows();
  }

  private Failure refusal() {
    return assertThrows(CapstanException.class, this::query).failure();
  }

  private static Command put(String key, int number) {
    return Commands.in(KEYSPACE, Commands.put(key, "{\"n\":" + number + "}"));
  }

  private static Command wide(String key, long ttlMillis) {
    return Commands.in(KEYSPACE, Commands.withTtl(Commands.put(key, WIDE), ttlMillis));
  }

  private static Command transaction(Write write) {
    Command.Builder command = Command.newBuilder().setKeyspaceIncarnation(KEYSPACE);
    command
        .getTransactionBuilder()
        .addStepsBuilder()
        .setKeyspaceIncarnation(KEYSPACE)
        .setWrite(write);
    command
        .getTransactionBuilder()
        .getDecideBuilder()
        .setPrepared(Steps.NONE_YET.toBuilder().addParts(Steps.NONE_YET));
    return command.build();
  }

  private static Command[] commands(int count, IntFunction<Command> command) {
    return IntStream.range(0, count).mapToObj(command).toArray(Command[]::new);
  }
}
