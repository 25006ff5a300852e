package io.capstan.server.eventual.merkle;

import io.capstan.server.storage.RowKey;
import io.capstan.util.BigEndian;
import io.capstan.util.Sha256;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link StampTable} on the Java heap, which grows up to a budget. It stores no keys, and
 * identifies one by its SHA-256 hash: some bits select a {@link StampSegment}, which holds 80
 * others. Thread-safe.
 */
public final class BoundedStampTable implements StampTable {
  private static final int SEGMENTS_MIN = 100;
  private static final int ARRAY_HEADER_BYTES_MAX = 24;
  private static final ThreadLocal<MessageDigest> SHA_256 = ThreadLocal.withInitial(Sha256::begin);

  private final long bytesMax;
  private volatile Contents contents;

  /**
   * The entries, and the slices that may have some. The two are discarded together, so that a
   * concurrent put cannot leave an entry whose slice is not listed.
   */
  private static final class Contents {
    final Set<KeyspaceSlice> slices = ConcurrentHashMap.newKeySet();
    final StampSegment[] segments;

    Contents(long bytesMax) {
      // G1 gives a large array whole regions, so any size but a power of two would waste heap.
      long segmentBytes = Long.highestOneBit(Math.max(1, bytesMax / SEGMENTS_MIN));
      segments = new StampSegment[(int) Math.max(SEGMENTS_MIN, bytesMax / segmentBytes)];
      Arrays.setAll(segments, unused -> new StampSegment(segmentBytes - ARRAY_HEADER_BYTES_MAX));
    }
  }

  /** Creates a table that may use a tenth of the heap. */
  public BoundedStampTable() {
    this(Runtime.getRuntime().maxMemory() / 10);
  }

  public BoundedStampTable(long bytesMax) {
    this.bytesMax = bytesMax;
    this.contents = new Contents(bytesMax);
  }

  @Override
  public @Nullable RowSummary get(byte[] key) {
    Contents now = contents;
    if (!now.slices.contains(sliceOf(key))) {
      return null;
    }
    byte[] hash = SHA_256.get().digest(key);
    return segment(now, hash).get(idOf(hash));
  }

  @Override
  public void put(byte[] key, RowSummary row, boolean mayEvict) {
    Contents now = contents;
    KeyspaceSlice slice = sliceOf(key);
    if (!now.slices.contains(slice)) { // A lookup takes no lock.
      now.slices.add(slice);
    }
    byte[] hash = SHA_256.get().digest(key);
    segment(now, hash).put(idOf(hash), row, mayEvict);
  }

  @Override
  public void remove(byte[] key) {
    byte[] hash = SHA_256.get().digest(key);
    segment(contents, hash).remove(idOf(hash));
  }

  /** Empties the table if it may have an entry of the slices, since entries do not name theirs. */
  @Override
  public void forget(Predicate<KeyspaceSlice> slices) {
    if (contents.slices.stream().anyMatch(slices)) {
      contents = new Contents(bytesMax);
    }
  }

  /** Returns the size of each array that holds entries. */
  LongStream arrayBytes() {
    return Arrays.stream(contents.segments).mapToLong(StampSegment::bytes);
  }

  private static KeyspaceSlice sliceOf(byte[] key) {
    return new KeyspaceSlice(BigEndian.getInt(key, 1), RowKey.shardOf(key));
  }

  private static StampSegment segment(Contents contents, byte[] hash) {
    return contents.segments[Math.floorMod(BigEndian.getInt(hash, 13), contents.segments.length)];
  }

  private static StampSegment.Id idOf(byte[] hash) {
    return new StampSegment.Id(BigEndian.getLong(hash, 1), (char) BigEndian.getInt(hash, 9));
  }
}
