package io.capstan.sim.strong.cluster;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.IndexEntry;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Index;
import io.capstan.sim.strong.model.Verdict;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Keyspace;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The comparison of one replica's index records with its rows (protocols/indexes.md R35). It reads
 * the stored layout of {@code IndexKeys} without the server's help, and groups the row keys of the
 * records into named lists.
 */
record StoredIndexes(RowStore.View view, ShardKeys keys, Keyspace keyspace) {
  private static final RowStore.PageLimit PAGE = new RowStore.PageLimit(256, 1 << 20);
  private static final String REVERSE_RECORDS = "reverse records";
  private static final byte REVERSE_RECORD = 1;
  private static final byte ENTRY = 2;

  void check(String node, Verdict verdict) {
    Map<String, List<String>> stored = stored();
    Map<String, List<String>> expected = expected();
    stored.values().forEach(list -> verdict.count(Count.COMPARED_INDEX_ENTRIES, list.size()));
    verdict.require(
        stored.equals(expected),
        () ->
            "shard %d on %s stores the index records %s of %s, but its rows need %s"
                .formatted(keys.shard(), node, stored, keyspace.getName(), expected));
  }

  private Map<String, List<String>> expected() {
    Map<String, String> rows = new TreeMap<>();
    for (var row : view.entries(keys.row(keyspace.getIncarnation(), ByteString.EMPTY), PAGE)) {
      rows.put(
          RowKey.parse(row.key()).rest().toStringUtf8(),
          RowCodec.decode(row.key(), row.value()).payload().toStringUtf8());
    }
    Map<String, List<String>> lists = new TreeMap<>();
    for (IndexDefinition index : keyspace.getIndexes().getIndexesList()) {
      for (String key : Index.named(index.getName()).keysOfEntries(rows)) {
        add(lists, name(index.getId(), ""), key);
        if (keyspace.getHashTags()) {
          add(lists, name(index.getId(), key.replaceAll(".*[{](.*)[}].*", "$1")), key);
        }
      }
    }
    if (keyspace.getIndexes().getIndexesCount() > 0) {
      rows.keySet().forEach(key -> add(lists, REVERSE_RECORDS, key));
    }
    return lists;
  }

  private Map<String, List<String>> stored() {
    Map<String, List<String>> lists = new TreeMap<>();
    for (var record : view.entries(keys.indexes(keyspace.getIncarnation()), PAGE)) {
      ByteString key = RowKey.parse(record.key()).rest();
      ByteBuffer fields = key.asReadOnlyByteBuffer();
      byte kind = fields.get();
      if (kind == REVERSE_RECORD) {
        add(lists, REVERSE_RECORDS, key.substring(1).toStringUtf8());
      } else if (kind == ENTRY) {
        int id = fields.getInt();
        ByteString tag = ByteString.copyFrom(fields, fields.get() == 0 ? 0 : fields.getInt());
        IndexEntry entry = RecordCodec.decode(record.key(), record.value(), IndexEntry.parser());
        String rowKey = key.substring(key.size() - entry.getKeyBytes()).toStringUtf8();
        add(lists, name(id, tag.toStringUtf8()), rowKey);
      }
    }
    return lists;
  }

  private static String name(int index, String tag) {
    return "index " + index + (tag.isEmpty() ? "" : " tag " + tag);
  }

  private static void add(Map<String, List<String>> lists, String name, String key) {
    lists.computeIfAbsent(name, unused -> new ArrayList<>()).add(key);
  }
}
