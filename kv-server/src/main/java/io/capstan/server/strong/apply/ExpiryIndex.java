package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The index of a shard's expiring rows. The store holds one index entry per expiring row, ordered
 * by expiry within each keyspace. A per-keyspace lower bound on the next expiry is cached in
 * memory, which avoids lookups while nothing is due.
 *
 * <p>The cached bounds can be too early after rows are overwritten, and they differ between
 * replicas, so the result of {@link #takeDue} must not depend on them. Confined to the apply
 * thread.
 */
final class ExpiryIndex {
  /** A shard time that is never reached. */
  static final long NEVER = Long.MAX_VALUE;

  private static final long DUE_BYTES_MAX = 4 << 20;

  private final ShardKeys keys;
  private final ExpiryChecksums checksums;
  private final TreeMap<Integer, Long> earliest = new TreeMap<>(Integer::compareUnsigned);

  /** A lower bound on each keyspace's entries, which lets a lookup skip RocksDB's tombstones. */
  private final Map<Integer, Start> starts = new HashMap<>();

  private record Start(long millis, RowKey key) {}

  private ExpiryIndex(ShardKeys keys) {
    this.keys = keys;
    this.checksums = new ExpiryChecksums(keys);
  }

  static ExpiryIndex empty(ShardKeys keys) {
    return new ExpiryIndex(keys);
  }

  static ExpiryIndex of(RowStore.View view, ShardKeys keys) {
    ExpiryIndex index = new ExpiryIndex(keys);
    for (int keyspace : StoredKeyspaces.of(view, RowKey.Kind.EXPIRY)) {
      RowKey prefix = keys.expiries(keyspace);
      for (Entry first : view.scan(prefix.toBytes(), prefix.toPrefixEndBytes(), PageLimit.FIRST)) {
        index.add(keyspace, ShardKeys.expiryMillisOf(RowKey.parse(first.key())));
      }
    }
    return index;
  }

  ExpiryChecksums checksums() {
    return checksums;
  }

  /** Returns true if the store may contain index entries for the keyspace. */
  boolean has(int keyspaceIncarnation) {
    return earliest.containsKey(keyspaceIncarnation);
  }

  /** Returns a lower bound on the next expiry in shard time, or {@link #NEVER} if there is none. */
  long earliestMillis() {
    return earliest.isEmpty() ? NEVER : Collections.min(earliest.values());
  }

  /** Records that an index entry is being added to the store. */
  void add(int keyspaceIncarnation, long expiryMillis) {
    earliest.merge(keyspaceIncarnation, expiryMillis, Math::min);
    Start start = starts.get(keyspaceIncarnation);
    if (start == null || expiryMillis <= start.millis()) {
      starts.put(
          keyspaceIncarnation,
          new Start(
              expiryMillis, keys.expiry(keyspaceIncarnation, expiryMillis, ByteString.EMPTY)));
    }
  }

  /** Records that all index entries of the keyspace are being deleted from the store. */
  void drop(int keyspaceIncarnation) {
    earliest.remove(keyspaceIncarnation);
    starts.remove(keyspaceIncarnation);
    checksums.forget(keyspaceIncarnation);
  }

  /**
   * Returns up to {@code max} due index entries, ordered by keyspace and then by expiry. The caller
   * must delete them from the store before the next call. Postponed entries stay due, and count
   * only against the limit of their own keyspace.
   */
  List<RowKey> takeDue(RowStore store, long shardTimeMillis, int max, Predicate<RowKey> postponed) {
    if (earliestMillis() > shardTimeMillis) {
      return List.of();
    }
    checksums.forgetBefore(earliestMillis());
    List<RowKey> due = new ArrayList<>();
    Consumer<RowKey> take =
        entry -> {
          if (postponed.test(entry)) {
            earliest.merge(entry.keyspaceIncarnation(), ShardKeys.expiryMillisOf(entry), Math::min);
          } else {
            due.add(entry);
          }
        };
    try (RowStore.View view = store.snapshot()) {
      for (Map.Entry<Integer, Long> keyspace : List.copyOf(earliest.entrySet())) {
        if (keyspace.getValue() <= shardTimeMillis && due.size() < max) {
          takeDue(view, keyspace.getKey(), shardTimeMillis, max - due.size()).forEach(take);
        }
      }
    }
    return Collections.unmodifiableList(due);
  }

  private List<RowKey> takeDue(RowStore.View view, int keyspace, long shardTimeMillis, int max) {
    List<RowKey> page =
        page(view, keyspace, shardTimeMillis, new PageLimit(max + 1, DUE_BYTES_MAX));
    int taken = 0;
    while (taken < Math.min(max, page.size())
        && ShardKeys.expiryMillisOf(page.get(taken)) <= shardTimeMillis) {
      taken++;
    }
    if (page.isEmpty()) {
      drop(keyspace);
    } else {
      // A taken entry remains if the same log entry stores its row again with the same expiry.
      starts.put(keyspace, new Start(ShardKeys.expiryMillisOf(page.get(0)), page.get(0)));

      // If the whole page was due, the next call checks for more.
      RowKey next = page.get(Math.min(taken, page.size() - 1));
      earliest.put(keyspace, ShardKeys.expiryMillisOf(next));
    }
    return page.subList(0, taken);
  }

  /** Returns the first entries within the limit, up to and including the first that is not due. */
  private List<RowKey> page(
      RowStore.View view, int keyspace, long shardTimeMillis, PageLimit limit) {
    byte[] start = Objects.requireNonNull(starts.get(keyspace)).key().toBytes();
    byte[] notDue = keys.expiry(keyspace, shardTimeMillis + 1, ByteString.EMPTY).toBytes();
    List<Entry> page = new ArrayList<>(view.scan(start, notDue, limit));
    long bytes = page.stream().mapToLong(entry -> entry.key().length).sum(); // Values are empty.
    if (page.size() < limit.rows() && bytes < limit.bytes()) {
      page.addAll(view.scan(notDue, keys.expiries(keyspace).toPrefixEndBytes(), PageLimit.FIRST));
    }
    return page.stream().map(entry -> RowKey.parse(entry.key())).toList();
  }
}
