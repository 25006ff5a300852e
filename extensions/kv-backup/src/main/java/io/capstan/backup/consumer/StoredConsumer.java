package io.capstan.backup.consumer;

import io.capstan.client.Row;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.EffectKeyspaces;
import io.capstan.error.CapstanException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A consumer in a backup or a cluster.
 *
 * @param store the keyspace that has its bookmarks
 * @param effects the keyspaces that its transactions write. Release 4 does not record them
 */
record StoredConsumer(String store, ConsumerState state, Set<String> effects) {
  /**
   * Returns the consumers of some sources that a keyspace stores. It reads little of a keyspace
   * with other rows.
   *
   * @param rowsFrom returns the keyspace's rows from a key on
   */
  static List<StoredConsumer> find(
      String store, Collection<String> sources, Function<byte[], Iterator<Row>> rowsFrom) {
    List<StoredConsumer> found = new ArrayList<>();
    Iterator<Row> rows = Collections.emptyIterator();
    Row next = new Row(new byte[0], new byte[0], new byte[0]);
    for (byte[] prefix :
        sources.stream().map(ConsumerId::prefixOf).sorted(Arrays::compareUnsigned).toList()) {
      if (next != null && Arrays.compareUnsigned(next.key(), prefix) < 0) {
        rows = rowsFrom.apply(prefix);
        next = next(rows);
      }
      while (next != null && startsWith(next, prefix)) {
        Optional<ConsumerId> id = ConsumerId.ofRecordKey(next.key());
        List<Row> own = new ArrayList<>();
        do {
          own.add(next);
          next = next(rows);
        } while (id.isPresent() && next != null && startsWith(next, id.get().recordKey()));
        id.flatMap(present -> decode(store, present, own)).ifPresent(found::add);
      }
    }
    return found;
  }

  private static @Nullable Row next(Iterator<Row> rows) {
    return rows.hasNext() ? rows.next() : null;
  }

  private static boolean startsWith(Row row, byte[] prefix) {
    int mismatch = Arrays.mismatch(row.key(), prefix);
    return mismatch < 0 || mismatch == prefix.length;
  }

  /** Returns empty for an application's rows whose keys only look like a consumer's. */
  private static Optional<StoredConsumer> decode(String store, ConsumerId id, List<Row> rows) {
    Set<String> effects = new TreeSet<>();
    rows.forEach(row -> EffectKeyspaces.nameIn(id, row.key()).ifPresent(effects::add));
    try {
      return ConsumerStore.decode(id, rows.iterator())
          .map(state -> new StoredConsumer(store, state, effects));
    } catch (CapstanException unreadable) {
      return Optional.empty();
    }
  }

  ConsumerId id() {
    return state.id();
  }

  /** Returns the command that resets this consumer. */
  String resetCommand() {
    return "kv consumer reset %s -k %s%s --to now|oldest|scan"
        .formatted(id().name(), id().keyspace(), hasDefaultStore() ? "" : " --stored-in " + store);
  }

  private boolean hasDefaultStore() {
    return store.equals(ConsumerStore.DEFAULT_KEYSPACE);
  }

  @Override
  public String toString() {
    return "consumer \"%s\" of \"%s\"%s"
        .formatted(id().name(), id().keyspace(), hasDefaultStore() ? "" : " in \"" + store + "\"");
  }
}
