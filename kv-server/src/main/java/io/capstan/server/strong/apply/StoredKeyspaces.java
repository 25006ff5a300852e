package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/** A lookup of the keyspaces that have keys of a given kind in any shard of a store. */
public final class StoredKeyspaces {
  private StoredKeyspaces() {}

  /** Returns the keyspace incarnations in ascending unsigned order, using one seek per keyspace. */
  public static List<Integer> of(RowStore.View view, RowKey.Kind kind) {
    List<Integer> found = new ArrayList<>();
    OptionalInt keyspace = from(view, kind, 0);
    while (keyspace.isPresent()) {
      int incarnation = keyspace.getAsInt();
      found.add(incarnation);
      keyspace = incarnation == -1 ? OptionalInt.empty() : from(view, kind, incarnation + 1);
    }
    return found;
  }

  /** Returns the first such incarnation that is not below the given one. */
  public static OptionalInt from(RowStore.View view, RowKey.Kind kind, int incarnation) {
    byte[] from = new RowKey(kind, incarnation, 0, ByteString.EMPTY).toBytes();
    byte[] end = new RowKey(kind, -1, RowKey.SHARD_MAX, ByteString.EMPTY).toPrefixEndBytes();
    List<Entry> first = view.scan(from, end, PageLimit.FIRST);
    return first.isEmpty()
        ? OptionalInt.empty()
        : OptionalInt.of(RowKey.parse(first.get(0).key()).keyspaceIncarnation());
  }
}
