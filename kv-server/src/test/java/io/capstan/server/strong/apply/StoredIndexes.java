package io.capstan.server.strong.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.index.Extraction;
import io.capstan.index.Extraction.Outcome;
import io.capstan.index.FieldExtractor;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.IndexState;
import io.capstan.server.core.Row;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.core.index.IndexKeys;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Keyspace;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The stored indexes of a keyspace in one shard, and the check of R35 against its stored rows. */
public record StoredIndexes(RowStore store, ShardKeys keys, int keyspace) {
  public static IndexDefinition index(int id, String... fields) {
    return IndexDefinition.newBuilder()
        .setName("i" + id)
        .setId(id)
        .addAllFields(List.of(fields))
        .build();
  }

  /** Returns the command that defines the indexes of a keyspace with hash tags. */
  public static Command configure(int keyspace, int version, IndexDefinition... indexes) {
    var described = Keyspace.newBuilder().setIncarnation(keyspace).setHashTags(true);
    described.getIndexesBuilder().setVersion(version).addAllIndexes(List.of(indexes));
    return IndexCommands.configure(described.build());
  }

  /** Returns the head, or the default instance if there is none. */
  public IndexHead head() {
    return Objects.requireNonNullElse(
        IndexHeads.read(new StoredRecords(new LiveView(store), keys.indexes(keyspace))),
        IndexHead.getDefaultInstance());
  }

  /** Returns the keys of all records. */
  public Set<ByteString> records() {
    return under(keys.indexes(keyspace)).keySet();
  }

  Map<ByteString, Row> rows() {
    Map<ByteString, Row> rows = new LinkedHashMap<>();
    under(keys.row(keyspace, ByteString.EMPTY))
        .forEach((key, entry) -> rows.put(key, RowCodec.decode(entry.key(), entry.value())));
    return rows;
  }

  private Map<ByteString, RowStore.Entry> under(RowKey prefix) {
    Map<ByteString, RowStore.Entry> entries = new LinkedHashMap<>();
    new LiveView(store)
        .entries(prefix, new RowStore.PageLimit(1000, 1 << 20))
        .forEach(entry -> entries.put(RowKey.parse(entry.key()).rest(), entry));
    return entries;
  }

  /** Asserts that all indexes are ready, and that exactly the rows' records are stored. */
  public void assertExact() {
    IndexHead head = head();
    assertTrue(head.hasConfig() && IndexHeads.building(head) == 0, () -> "not ready: " + head);
    Set<ByteString> expected = new HashSet<>(Set.of(IndexKeys.HEAD));
    for (IndexDefinition index : head.getConfig().getSettings().getIndexesList()) {
      List<ByteString> entries = new ArrayList<>();
      Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
      FieldExtractor extractor = FieldExtractor.of(index.getFieldsList());
      rows()
          .forEach((key, row) -> {
            Extraction found = extractor.extract(key, row.payload());
            counts.merge(found.outcome(), 1L, Long::sum);
            expected.add(IndexKeys.reverseRecord(key));
            found.values().forEach(values -> addEntries(head, index, values, key, entries));
          });
      IndexState state = Objects.requireNonNull(IndexHeads.state(head, index));
      assertEquals(
          List.of(
              counts.getOrDefault(Outcome.INDEXED, 0L),
              counts.getOrDefault(Outcome.SKIPPED, 0L),
              counts.getOrDefault(Outcome.OVERSIZED, 0L),
              entries.stream().mapToLong(entry -> entry.size() + 14).sum()),
          List.of(
              state.getIndexedRows(),
              state.getSkippedRows(),
              state.getOversizedRows(),
              state.getEntryBytes()));
      expected.addAll(entries);
    }
    assertEquals(expected, records());
  }

  private static void addEntries(
      IndexHead head,
      IndexDefinition index,
      ByteString values,
      ByteString key,
      List<ByteString> entries) {
    entries.add(IndexKeys.entries(index.getId(), null).concat(values).concat(key));
    String text = key.toStringUtf8();
    if (head.getConfig().getHashTags() && text.startsWith("{")) {
      ByteString tag = key.substring(1, text.indexOf('}'));
      entries.add(IndexKeys.entries(index.getId(), tag).concat(values).concat(key));
    }
  }
}
