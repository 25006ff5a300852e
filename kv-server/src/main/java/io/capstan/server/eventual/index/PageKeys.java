package io.capstan.server.eventual.index;

import io.capstan.ring.Token;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.StoreUnreadableException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lookup of a page's keys in the leaf index or the key index, where that is cheaper than a
 * scan.
 */
public final class PageKeys {
  private static final Logger LOG = LoggerFactory.getLogger(PageKeys.class);

  /** Subranges are looked up only if they make up at most one in this many of their slice. */
  private static final int SUBRANGES_PER_WANTED_MIN = 4;

  /** Each page reads all leaf entries of its subranges, so beyond this many a scan is cheaper. */
  private static final int LEAF_ENTRIES_MAX = 1 << 16;

  /** With fewer slices than this, a seek in each is cheaper than the key index. */
  private static final int SLICES_MIN = 32;

  // The row lookups, and the index entries, that cost about as much as a seek in one slice.
  private static final int LOOKUPS_PER_SEEK = 2;
  private static final int ENTRIES_PER_SEEK = 32;

  private static final PageLimit STEP = new PageLimit(256, 256 << 10);

  private PageKeys() {}

  /** Returns false if the request is better served by a scan, whatever the store holds. */
  public static boolean applyTo(PageRequest request) {
    Subranges subranges = request.subranges();
    return request.slices().size() == 1
        ? subranges.numbers().cardinality() * SUBRANGES_PER_WANTED_MIN <= 1 << subranges.bits()
        : request.slices().size() >= SLICES_MIN
            && subranges.equals(Subranges.ALL)
            && RowIndexes.hasKeyIndex(request.keyspaceIncarnation());
  }

  /**
   * Returns the first keys of a request in scan order: one more than it has rows, unless its range
   * ends sooner. A key may have no row. Returns empty if the caller must scan instead.
   */
  public static Optional<List<RowKey>> find(View view, PageRequest request) {
    try {
      if (!applyTo(request)
          || !IndexCoverage.includes(view, request.keyspaceIncarnation(), request.slices())) {
        return Optional.empty();
      }
      return request.slices().size() == 1 ? byLeaf(view, request) : byKey(view, request);
    } catch (StoreUnreadableException e) {
      LOG.debug("Scanning rows because their index is unreadable", e);
      return Optional.empty();
    }
  }

  /** Returns the storage keys that a request covers in a slice's rows, or in the key index. */
  public static KeyRange range(PageRequest request, Kind kind, int shard) {
    int keyspace = request.keyspaceIncarnation();
    boolean startsAfterPrefix =
        ScanOrder.FORWARD.comparator().compare(request.start(), request.prefix()) > 0;
    byte[] from =
        new RowKey(kind, keyspace, shard, startsAfterPrefix ? request.start() : request.prefix())
            .toBytes();
    byte[] prefixEnd = new RowKey(kind, keyspace, shard, request.prefix()).toPrefixEndBytes();
    byte[] end = new RowKey(kind, keyspace, shard, request.end()).toBytes();
    boolean toPrefixEnd = request.end().isEmpty() || Arrays.compareUnsigned(end, prefixEnd) > 0;
    return new KeyRange(from, toPrefixEnd ? prefixEnd : end);
  }

  private static Optional<List<RowKey>> byKey(View view, PageRequest request) {
    BitSet slices = new BitSet(Token.SLICES);
    request.slices().forEach(slices::set);
    int seeks = request.slices().size();
    long expected = (request.rows() + 1L) * Token.SLICES / slices.cardinality();
    PageLimit step = new PageLimit((int) Math.min(STEP.rows(), expected), STEP.bytes());
    KeyRange range = range(request, Kind.KEY_INDEX, 0);
    List<RowKey> keys = new ArrayList<>();
    int entries = 0;
    for (Entry entry : view.entries(range.from(), range.to(), request.order(), step)) {
      if (slices.get(IndexKeys.sliceOfOrdered(entry))) {
        keys.add(IndexKeys.rowOf(entry));
      }
      if (keys.size() > request.rows()) {
        break;
      }
      if (keys.size() > seeks * LOOKUPS_PER_SEEK || ++entries > seeks * ENTRIES_PER_SEEK) {
        return Optional.empty();
      }
    }
    return Optional.of(keys);
  }

  private static Optional<List<RowKey>> byLeaf(View view, PageRequest request) {
    KeyspaceSlice slice = new KeyspaceSlice(request.keyspaceIncarnation(), request.slices().get(0));
    KeyRange rows = range(request, Kind.ROW, slice.slice());
    NavigableSet<RowKey> keys =
        new TreeSet<>(Comparator.comparing(RowKey::rest, request.order().comparator()));
    int entries = 0;
    for (KeyRange leaves : leaves(slice, request.subranges())) {
      for (Entry entry : view.entries(leaves.from(), leaves.to(), STEP)) {
        if (++entries > LEAF_ENTRIES_MAX) {
          return Optional.empty();
        }
        RowKey key = IndexKeys.rowOf(entry);
        if (contains(rows, key.toBytes()) && keys.add(key) && keys.size() - 1 > request.rows()) {
          keys.pollLast();
        }
      }
    }
    return Optional.of(List.copyOf(keys));
  }

  /** Returns one range of the leaf index for each run of adjacent subranges. */
  private static List<KeyRange> leaves(KeyspaceSlice slice, Subranges subranges) {
    List<KeyRange> ranges = new ArrayList<>();
    int from = subranges.numbers().nextSetBit(0);
    while (from >= 0) {
      int to = subranges.numbers().nextClearBit(from);
      ranges.add(IndexKeys.leaves(slice, subranges.bits(), from, to));
      from = subranges.numbers().nextSetBit(to);
    }
    return ranges;
  }

  private static boolean contains(KeyRange range, byte[] key) {
    return Arrays.compareUnsigned(range.from(), key) <= 0
        && Arrays.compareUnsigned(key, range.to()) < 0;
  }
}
