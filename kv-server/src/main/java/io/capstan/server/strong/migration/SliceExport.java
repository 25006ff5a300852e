package io.capstan.server.strong.migration;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.MigrationStep.Item;
import io.capstan.server.core.ShardTime;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Migration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * The reader of the migrating slices on a replica of the source, while it keeps applying writes.
 *
 * <p>A key is read when the scan reaches it, and again after each later change. Its last item
 * therefore has its final state, and neither a long-lived snapshot nor a backlog is needed.
 * Confined to the driver's thread.
 */
final class SliceExport implements AutoCloseable {
  private static final PageLimit PAGE = new PageLimit(2000, 512 << 10);

  private final ShardApplier source;
  private final ShardKeys keys;
  private final MigratedItems items;
  private final Consumer<Item> out;
  private final ChangedKeys changed;

  /** For each key prefix that is not fully scanned, the key at which the scan continues. */
  private final Map<RowKey, byte[]> unscanned = new LinkedHashMap<>();

  /** Starts tracking the source's changes. See {@link MigratedItems} for {@code keyspaces}. */
  SliceExport(
      Migration migration,
      ShardApplier source,
      IntFunction<Optional<Keyspace>> keyspaces,
      Consumer<Item> out) {
    this.source = source;
    this.keys = new ShardKeys(migration.getSource());
    this.out = out;
    this.changed = new ChangedKeys(migration.getSlices());
    source.setChangeListener(changed::add);
    try (RowStore.View view = source.snapshot()) {
      this.items = new MigratedItems(migration, keyspaces, ShardTime.of(applied(view)));
      for (RowKey prefix : ShardContents.prefixes(view, keys)) {
        // Even a pinned keyspace can have copies of idempotency records that migrate.
        if (prefix.kind() == RowKey.Kind.IDEMPOTENCY
            || (prefix.kind() == RowKey.Kind.ROW
                && keyspaces.apply(prefix.keyspaceIncarnation()).isPresent())) {
          unscanned.put(prefix, prefix.toBytes());
        }
      }
    } catch (RuntimeException e) {
      source.setChangeListener(null);
      throw e;
    }
  }

  boolean hasUnscannedRows() {
    return !unscanned.isEmpty();
  }

  void exportNextPage() {
    Map.Entry<RowKey, byte[]> cursor = unscanned.entrySet().iterator().next();
    List<Entry> page;
    try (RowStore.View view = source.snapshot()) {
      page = view.scan(cursor.getValue(), cursor.getKey().toPrefixEndBytes(), PAGE);
    }
    if (page.isEmpty()) {
      unscanned.remove(cursor.getKey());
      return;
    }
    cursor.setValue(RowKey.successor(page.get(page.size() - 1).key()));
    page.forEach(entry -> items.of(RowKey.parse(entry.key()), key -> entry.value()).ifPresent(out));
  }

  /** Exports the keys that have changed since the last call, unless the scan will reach them. */
  void exportChanges() {
    Set<RowKey> taken = changed.take();
    try (RowStore.View view = source.snapshot()) {
      for (RowKey key : taken) {
        byte[] cursor =
            unscanned.get(
                new RowKey(key.kind(), key.keyspaceIncarnation(), key.shard(), ByteString.EMPTY));
        if (cursor == null || Arrays.compareUnsigned(key.toBytes(), cursor) < 0) {
          items.of(key, view::get).ifPresent(out);
        }
      }
    }
  }

  /** Exports the rest once this replica has applied the freeze, and returns its applied record. */
  AppliedRecord exportRest() {
    exportChanges();
    try (RowStore.View view = source.snapshot()) {
      AppliedRecord applied = applied(view);
      if (applied.getTimeOffsetMillis() != items.time().offsetMillis()) {
        throw CapstanException.of(Failure.UNAVAILABLE, "shard time was reset during the copy");
      }
      out.accept(Item.newBuilder().setSessionsFollow(true).build());
      view.entries(keys.sessions(), PAGE).forEach(session -> items.ofSession(session).forEach(out));
      return applied;
    }
  }

  private AppliedRecord applied(RowStore.View view) {
    return AppliedRecords.read(view, keys).orElseThrow();
  }

  @Override
  public void close() {
    source.setChangeListener(null);
  }
}
