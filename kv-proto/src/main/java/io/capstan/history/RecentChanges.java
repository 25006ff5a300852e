package io.capstan.history;

import io.capstan.limits.Limits;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.Position;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A cache of recently read pages of changes. A watch that lags slightly behind others catches up
 * from the cache with a single page. As a result, a replica reads each change once for all its
 * clients. Thread-safe.
 *
 * @param <K> the cache key, which is equal for watches that receive the same changes
 */
public final class RecentChanges<K> {
  static final int BYTES_MAX = 4 << 20;

  /** The approximate memory overhead of a page, excluding its changes. */
  private static final int PAGE_BYTES = 256;

  /** Per key. Watches advance in a few groups, each of which requests the same page repeatedly. */
  private static final int JOINED_MAX = 16;

  // Guarded by this. The pages by cache key, and all pages in eviction order (oldest first).
  private final Map<K, Pages> pages = new HashMap<>();
  private final Queue<Kept<K>> evictionOrder = new ArrayDeque<>();
  private long bytes;

  private record Kept<K>(K watch, long revision, int bytes) {}

  /** A concatenation of consecutive pages. A full one stays valid when more pages are added. */
  private record Joined(ChangesResult page, boolean full) {}

  /** The pages of one cache key, indexed by their first revision. */
  private static final class Pages {
    private final NavigableMap<Long, ChangesResult> read = new TreeMap<>();
    private final Map<Long, Joined> joined = new LinkedHashMap<>();

    boolean add(long revision, ChangesResult page) {
      if (read.putIfAbsent(revision, page) != null) {
        return false;
      }
      joined.values().removeIf(each -> !each.full());
      return true;
    }

    void remove(long revision) {
      read.remove(revision);
      joined.keySet().removeIf(from -> covering(read, from) == null);
    }

    @Nullable ChangesResult from(Position from) {
      Joined cached = joined.computeIfAbsent(from.getRevision(), any -> join(read, from));
      if (joined.size() > JOINED_MAX) {
        joined.remove(joined.keySet().iterator().next());
      }
      return cached == null ? null : cached.page();
    }
  }

  public RecentChanges() {}

  /** Caches a page if it consists of complete revisions. */
  public synchronized void add(K watch, Position from, ChangesResult page) {
    boolean completeRevisions = from.getChange() == 0 && page.getNext().getChange() == 0;
    if (!completeRevisions || page.getNext().getRevision() <= from.getRevision()) {
      return;
    }
    if (pages.computeIfAbsent(watch, any -> new Pages()).add(from.getRevision(), page)) {
      int size = PAGE_BYTES + page.getSerializedSize();
      evictionOrder.add(new Kept<>(watch, from.getRevision(), size));
      bytes += size;
    }
    while (bytes > BYTES_MAX) {
      Kept<K> oldest = evictionOrder.remove();
      bytes -= oldest.bytes();
      pages.computeIfPresent(
          oldest.watch(),
          (any, ofWatch) -> {
            ofWatch.remove(oldest.revision());
            return ofWatch.read.isEmpty() ? null : ofWatch;
          });
    }
  }

  /** Returns up to one page of cached changes from the position, or null if there are none. */
  public synchronized @Nullable ChangesResult from(K watch, Position from) {
    Pages ofWatch = pages.get(watch);
    return ofWatch == null || from.getChange() != 0 ? null : ofWatch.from(from);
  }

  private static @Nullable Joined join(NavigableMap<Long, ChangesResult> ofWatch, Position from) {
    ChangesResult.Builder joined = ChangesResult.newBuilder().setNext(from);
    int joinedBytes = 0;
    for (ChangesResult page = covering(ofWatch, from.getRevision());
        page != null;
        page = covering(ofWatch, page.getNext().getRevision())) {
      if (joinedBytes > 0
          && (joinedBytes + page.getSerializedSize() > Limits.SCAN_BYTES_MAX
              || joined.getChangesCount() + page.getChangesCount() > Limits.SCAN_ROWS_MAX)) {
        return new Joined(joined.build(), true);
      }
      joinedBytes += page.getSerializedSize();
      joined
          .addAllChanges(since(page.getChangesList(), joined.getNext().getRevision()))
          .setNext(page.getNext())
          .setRevision(Math.max(joined.getRevision(), page.getRevision()));
    }
    return joinedBytes == 0 ? null : new Joined(joined.build(), false);
  }

  private static @Nullable ChangesResult covering(
      NavigableMap<Long, ChangesResult> pages, long revision) {
    Map.Entry<Long, ChangesResult> page = pages.floorEntry(revision);
    return page != null && page.getValue().getNext().getRevision() > revision
        ? page.getValue()
        : null;
  }

  private static List<Change> since(List<Change> changes, long revision) {
    int first = 0;
    while (first < changes.size() && changes.get(first).getRevision() < revision) {
      first++;
    }
    return first == 0 ? changes : changes.subList(first, changes.size());
  }
}
