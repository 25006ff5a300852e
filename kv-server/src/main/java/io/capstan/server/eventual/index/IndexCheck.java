package io.capstan.server.eventual.index;

import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The comparison of a store's indexes with its rows, for tests and simulation. It holds both in
 * memory.
 */
public final class IndexCheck {
  private static final PageLimit PAGE = new PageLimit(1024, 1 << 20);

  private IndexCheck() {}

  /** Returns true if the indexes are enabled and have no unfinished job. */
  public static boolean isComplete(RowStore store) {
    try (View view = store.snapshot()) {
      return IndexCoverage.isEnabled(view) && IndexJob.all(view).isEmpty();
    }
  }

  /** Describes an entry that an indexed slice lacks or, if no job remains, a surplus one. */
  public static Optional<String> mismatch(RowStore store) {
    try (View view = store.snapshot()) {
      Set<RowKey> surplus = new LinkedHashSet<>();
      entries(view, Kind.DUE_INDEX, Kind.KEY_INDEX)
          .forEach(entry -> surplus.add(RowKey.parse(entry.key())));
      for (RowStore.Change change : expected(view, new RowIndexes(store)).changes()) {
        if (change instanceof RowStore.Change.Put put && !surplus.remove(RowKey.parse(put.key()))) {
          return Optional.of("an index lacks " + describe(RowKey.parse(put.key())));
        }
      }
      return IndexCoverage.isEnabled(view) && IndexJob.all(view).isEmpty()
          ? surplus.stream().findFirst().map(key -> "no row accounts for " + describe(key))
          : Optional.empty();
    }
  }

  private static Batch expected(View view, RowIndexes indexes) {
    Batch expected = new Batch();
    for (Entry row : entries(view, Kind.ROW, Kind.ROW)) {
      RowKey key = RowKey.parse(row.key());
      if (IndexCoverage.includes(view, key.keyspaceIncarnation(), List.of(key.shard()))) {
        indexes.changed(expected, key, null, RowCodec.decode(row.key(), row.value()));
      }
    }
    return expected;
  }

  private static Iterable<Entry> entries(View view, Kind first, Kind last) {
    KeyRange range = IndexKeys.all(first, last);
    return view.entries(range.from(), range.to(), PAGE);
  }

  private static String describe(RowKey entry) {
    return "the " + entry.kind() + " entry " + HexFormat.of().formatHex(entry.toBytes());
  }
}
