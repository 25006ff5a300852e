package io.capstan.server.strong.apply;

import static io.capstan.server.strong.apply.Replica.KEYS;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.FieldExtractor;
import io.capstan.index.IndexRange;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.Write;
import io.capstan.server.core.Commands;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.apply.RowReader.IndexPage;
import io.capstan.server.strong.apply.RowReader.IndexScan;
import io.capstan.server.strong.apply.RowReader.ScanLimit;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random logs with indexes, on one replica that keeps running and one that keeps restarting. */
class IndexModelTest {
  private static final List<String> TAGS = List.of("", "{a}", "{ab}");

  private final RowStore store = new MemoryRowStore();
  private final RowStore restarted = new MemoryRowStore();
  private final Replica replica = new Replica(store);
  private final StoredIndexes stored = new StoredIndexes(store, KEYS, KEYSPACE);
  private final Random random = new Random(0);
  private final List<IndexDefinition> indexes = new ArrayList<>();
  private int version;
  private long millis;

  static IntStream seeds() {
    return IntStream.range(0, 25);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readyIndexesAnswerLikeAFilteredAndSortedScan(int seed) {
    random.setSeed(seed);
    int answered = 0;
    for (int i = 0; i < 120; i++) {
      millis += random.nextInt(10);
      Command[] commands =
          Stream.generate(this::command).limit(1 + random.nextInt(5)).toArray(Command[]::new);
      ShardEntry entry =
          Commands.entry(millis, commands).toBuilder().setRepeatsExpiry(true).build();
      assertEquals(replica.apply(entry), new Replica(restarted).apply(entry));
      assertEquals(
          stored.head(),
          replica.applier.indexes().getOrDefault(KEYSPACE, IndexHead.getDefaultInstance()));
      if (version > 0 && IndexHeads.building(stored.head()) == 0) {
        stored.assertExact();
      }
      for (IndexDefinition index : indexes) {
        answered += check(index, query()) ? 1 : 0;
      }
    }
    assertTrue(answered > 0);
    assertEquals(replica.digest(), new Replica(restarted).digest());
  }

  private Command command() {
    return switch (random.nextInt(20)) {
      case 0 -> reconfigure();
      case 1, 2, 3, 4, 5 -> IndexCommands.build(KEYSPACE, 1 + random.nextInt(8));
      case 6 ->
          Commands.deleteRangeIn(
              KEYSPACE,
              DeleteRange.newBuilder().setStart(Commands.text(key())).setEnd(Commands.text(key())));
      case 7, 8 -> Commands.batchIn(KEYSPACE, put(), Commands.delete(key()), put());
      case 9 -> Commands.pack(List.of(Commands.in(KEYSPACE, put()), Commands.in(KEYSPACE, put())));
      case 10 -> Commands.in(KEYSPACE, Commands.delete(key()));
      case 11 -> Commands.in(KEYSPACE, Commands.touch(key(), 1 + random.nextInt(40)));
      case 12, 13 -> Commands.in(KEYSPACE, Commands.withTtl(put(), 1 + random.nextInt(40)));
      default -> Commands.in(KEYSPACE, put());
    };
  }

  /** Ids recur, even with other fields, as they can after a recovery. */
  private Command reconfigure() {
    int id = 1 + random.nextInt(3);
    if (!indexes.removeIf(index -> index.getId() == id) || random.nextInt(3) == 0) {
      indexes.add(
          random.nextBoolean()
              ? StoredIndexes.index(id, "/n")
              : StoredIndexes.index(id, "/n", "/s"));
    }
    version += 3;
    return StoredIndexes.configure(KEYSPACE, version, indexes.toArray(IndexDefinition[]::new));
  }

  private static boolean isServed(ByteString key) {
    return key.byteAt(key.size() - 1) != '3';
  }

  private String key() {
    return TAGS.get(random.nextInt(TAGS.size())) + "k" + random.nextInt(6);
  }

  private Write put() {
    String numbers =
        random.nextBoolean()
            ? String.valueOf(random.nextInt(5))
            : random.ints(random.nextInt(4), 0, 5).boxed().toList().toString();
    return Commands.put(
        key(),
        switch (random.nextInt(10)) {
          case 0 -> "not JSON";
          case 1 -> "{\"n\":1,\"s\":\"" + "x".repeat(2000) + "\"}";
          default -> "{\"n\":%s,\"s\":\"%d\"}".formatted(numbers, random.nextInt(2));
        });
  }

  private IndexQuery query() {
    IndexQuery.Builder query = IndexQuery.newBuilder().setReverse(random.nextBoolean());
    if (random.nextInt(3) == 0) {
      query.addEqualBuilder().setNumber(String.valueOf(random.nextInt(5)));
    } else if (random.nextBoolean()) {
      query.getStartBuilder().setNumber(String.valueOf(random.nextInt(3)));
      query.getEndBuilder().setNumber(String.valueOf(2 + random.nextInt(3)));
    }
    return (random.nextInt(3) == 0 ? query.setTag(Commands.text("a")) : query).build();
  }

  /** Returns false if the index is building. */
  private boolean check(IndexDefinition index, IndexQuery query) {
    if (!IndexHeads.isReady(IndexHeads.state(stored.head(), index))) {
      assertEquals(
          Failure.INDEX_BUILDING,
          assertThrows(CapstanException.class, () -> pages(index, query)).failure());
      return false;
    }
    IndexRange range = IndexRange.of(index, query);
    FieldExtractor extractor = FieldExtractor.of(index.getFieldsList());
    SortedMap<ByteString, RowReader.IndexedRow> expected = new TreeMap<>(range.order());
    stored
        .rows()
        .forEach((key, row) ->
            range
                .remainingMatch(key, extractor.extract(key, row.payload()).values())
                .filter(sortKey -> row.isLiveAt(millis) && isServed(key))
                .filter(sortKey -> !query.hasTag() || key.startsWith(Commands.text("{a}")))
                .ifPresent(
                    sortKey -> expected.put(sortKey, new RowReader.IndexedRow(sortKey, key, row))));
    assertEquals(List.copyOf(expected.values()), pages(index, query));
    return true;
  }

  private List<RowReader.IndexedRow> pages(IndexDefinition index, IndexQuery query) {
    IndexRange range = IndexRange.of(index, query);
    var limit = new ScanLimit(1 + random.nextInt(4), 1 << 20, false);
    var scan =
        new IndexScan(
            KEYSPACE, range, query.hasTag() ? query.getTag() : null, IndexModelTest::isServed);
    IndexPage page = replica.rows.query(scan, limit).rows();
    assertTrue(page.rows().size() <= limit.rows());
    List<RowReader.IndexedRow> rows = new ArrayList<>(page.rows());
    if (page.last() != null) {
      rows.addAll(pages(index, query.toBuilder().setAfter(range.position(page.last())).build()));
    }
    return rows;
  }
}
