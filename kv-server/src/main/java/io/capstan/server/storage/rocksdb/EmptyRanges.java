package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.ScanOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * A bounded cache of <em>gaps</em>: key ranges without live entries, which scans seek past instead
 * of stepping over their tombstones. It changes the cost of a scan, but never its result.
 *
 * <p>Every write removes its keys from the gaps before they become visible. A write that is already
 * in flight can miss a new gap, so a gap is unused until a view that includes all such writes has
 * found it empty. It is then empty in that view and in all later ones. Thread-safe.
 */
final class EmptyRanges {
  static final long BYTES_MAX = 4 << 20;

  /** The approximate heap size of a gap without its keys. */
  private static final int GAP_BYTES = 128;

  /** The number of adjacent gaps at which the older half is merged. */
  private static final int CHAIN_MAX = 256;

  private static final long UNVERIFIED = Long.MAX_VALUE;

  private final StampedLock lock = new StampedLock();

  // Changed under the write lock. The gaps are disjoint, and keyed by their first key.
  private final NavigableMap<byte[], Gap> gaps =
      new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
  private long bytes;
  private long uses;

  // Guarded by running, which has the numbers of the writes in flight.
  private final NavigableSet<Long> running = new TreeSet<>();
  private volatile long writesBegun;
  private volatile long writesSettled;

  /**
   * The position of a view.
   *
   * @param writesSettled the value of {@link #writesSettled()} before the view was taken
   * @param sequence the view's sequence number in RocksDB
   */
  record Position(long writesSettled, long sequence) {}

  /** A write in flight. It must declare its keys before any of them is visible. */
  final class Write implements AutoCloseable {
    private final long number;

    private Write(long number) {
      this.number = number;
    }

    void puts(byte[] key) {
      long stamp = lock.tryOptimisticRead();
      if (containing(key) != null || !lock.validate(stamp)) {
        locked(() -> exclude(key));
      }
    }

    @Override
    public void close() {
      synchronized (running) {
        running.remove(number);
        writesSettled = running.isEmpty() ? writesBegun : running.first();
      }
    }
  }

  private static final class Gap {
    final byte[] from;
    final byte[] to;

    /** The number of the first write that is certain to see the gap. */
    final long firstWrite;

    /** The sequence number from which the gap is known to be empty. */
    long since;

    long lastUse;

    Gap(byte[] from, byte[] to, long firstWrite, long since) {
      this.from = from;
      this.to = to;
      this.firstWrite = firstWrite;
      this.since = since;
    }

    Gap within(byte[] lower, byte[] upper) {
      return new Gap(lower, upper, firstWrite, since);
    }

    long bytes() {
      return (long) GAP_BYTES + from.length + to.length;
    }
  }

  Write beginWrite() {
    synchronized (running) {
      long number = writesBegun;
      writesBegun = number + 1;
      running.add(number);
      return new Write(number);
    }
  }

  /** Begins a change that can make any key appear, such as the ingestion of files. */
  Write beginBulkChange() {
    Write write = beginWrite();
    locked(() -> {
      gaps.clear();
      bytes = 0;
    });
    return write;
  }

  /** Returns the number of the first write that has not ended. */
  long writesSettled() {
    return writesSettled;
  }

  long bytes() {
    return gaps.values().stream().mapToLong(Gap::bytes).sum();
  }

  /**
   * Returns the next part of a range that a scan must read. It begins after the gaps that are empty
   * in the view, and ends before the following gap. It is empty if the whole range is.
   */
  KeyRange firstUnknown(KeyRange range, ScanOrder order, Position view) {
    long stamp = lock.writeLock();
    try {
      List<Gap> skipped = new ArrayList<>();
      KeyRange unknown =
          order == ScanOrder.FORWARD
              ? skipForward(range, view, skipped)
              : skipBackward(range, view, skipped);
      long use = ++uses;
      skipped.forEach(gap -> gap.lastUse = use);
      if (skipped.size() >= CHAIN_MAX) {
        mergeOlderHalf(skipped);
      }
      return unknown;
    } finally {
      lock.unlockWrite(stamp);
    }
  }

  private KeyRange skipForward(KeyRange range, Position view, List<Gap> skipped) {
    byte[] from = range.from();
    for (Gap gap : overlapping(range).values()) {
      if (isBefore(from, gap.from)) {
        return new KeyRange(from, gap.from);
      }
      if (gap.since <= view.sequence) {
        from = gap.to;
        skipped.add(gap);
      }
    }
    return new KeyRange(from, range.to());
  }

  private KeyRange skipBackward(KeyRange range, Position view, List<Gap> skipped) {
    byte[] to = range.to();
    for (Gap gap : overlapping(range).descendingMap().values()) {
      if (isBefore(gap.to, to)) {
        return new KeyRange(gap.to, to);
      }
      if (gap.since <= view.sequence) {
        to = gap.from;
        skipped.add(gap);
      }
    }
    return new KeyRange(range.from(), to);
  }

  /** Keeps recent gaps apart, because a merged gap is useless to views before its latest part. */
  private void mergeOlderHalf(List<Gap> chain) {
    long median = chain.stream().mapToLong(gap -> gap.since).sorted().toArray()[chain.size() / 2];
    chain.sort(Comparator.comparing(gap -> gap.from, Arrays::compareUnsigned));
    Gap left = chain.get(0);
    for (Gap right : chain.subList(1, chain.size())) {
      left = Math.max(left.since, right.since) <= median ? merge(left, right) : right;
    }
  }

  private Gap merge(Gap left, Gap right) {
    long firstWrite = Math.max(left.firstWrite, right.firstWrite);
    Gap both = new Gap(left.from, right.to, firstWrite, Math.max(left.since, right.since));
    both.lastUse = uses;
    remove(left);
    remove(right);
    add(both);
    return both;
  }

  /** Records that a view has no entry in a range. */
  void foundEmpty(KeyRange range, Position view) {
    if (isBefore(range.from(), range.to())) {
      locked(() -> verify(cover(new KeyRange(range.from().clone(), range.to().clone())), view));
    }
  }

  /** Splits and adds gaps until some of them cover exactly the range, and returns those. */
  private Collection<Gap> cover(KeyRange range) {
    splitAt(range.from());
    splitAt(range.to());
    byte[] from = range.from();
    for (Gap gap : List.copyOf(overlapping(range).values())) {
      add(new Gap(from, gap.from, writesBegun, UNVERIFIED));
      from = gap.to;
    }
    add(new Gap(from, range.to(), writesBegun, UNVERIFIED));
    return overlapping(range).values();
  }

  private void verify(Collection<Gap> empty, Position view) {
    for (Gap gap : empty) {
      gap.lastUse = uses;
      if (gap.firstWrite <= view.writesSettled) {
        gap.since = Math.min(gap.since, view.sequence);
      }
    }
  }

  private void splitAt(byte[] key) {
    Gap gap = containing(key);
    if (gap != null && isBefore(gap.from, key)) {
      replace(gap, key, key);
    }
  }

  private void exclude(byte[] key) {
    Gap gap = containing(key);
    if (gap != null) {
      replace(gap, key.clone(), RowKey.successor(key));
    }
  }

  /** Keeps a gap's two ends. They count as unused, because one may have no tombstones. */
  private void replace(Gap gap, byte[] leftTo, byte[] rightFrom) {
    remove(gap);
    add(gap.within(gap.from, leftTo));
    add(gap.within(rightFrom, gap.to));
  }

  private @Nullable Gap containing(byte[] key) {
    Map.Entry<byte[], Gap> floor = gaps.floorEntry(key);
    return floor != null && isBefore(key, floor.getValue().to) ? floor.getValue() : null;
  }

  private NavigableMap<byte[], Gap> overlapping(KeyRange range) {
    Gap first = containing(range.from());
    return gaps.subMap(first == null ? range.from() : first.from, true, range.to(), false);
  }

  private void add(Gap gap) {
    if (isBefore(gap.from, gap.to)) {
      gaps.put(gap.from, gap);
      bytes += gap.bytes();
    }
  }

  private void remove(Gap gap) {
    bytes -= Objects.requireNonNull(gaps.remove(gap.from)).bytes();
  }

  /** Runs a change, and evicts the least recently used half of the gaps if they are too large. */
  private void locked(Runnable change) {
    Lock exclusive = lock.asWriteLock();
    exclusive.lock();
    try {
      change.run();
      while (bytes > BYTES_MAX) {
        List<Gap> all = new ArrayList<>(gaps.values());
        all.sort(Comparator.comparingLong(gap -> gap.lastUse));
        all.subList(0, (all.size() + 1) / 2).forEach(this::remove);
      }
    } finally {
      exclusive.unlock();
    }
  }

  private static boolean isBefore(byte[] key, byte[] other) {
    return Arrays.compareUnsigned(key, other) < 0;
  }
}
