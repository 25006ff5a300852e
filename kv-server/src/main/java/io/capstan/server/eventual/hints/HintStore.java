package io.capstan.server.eventual.hints;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Futures;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.eventual.quorum.HintKeeper;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.HintTotals;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage for hinted handoff (DeCandia et al., <em>Dynamo</em>, section 4.6). Hints share the
 * store and the writer of the node's own rows. Only the latest row per key is kept, except in a
 * keyspace with a conflict journal, where every write is kept with the version that its writer had
 * seen.
 *
 * <p>Hints are limited per target, which is a node or a region, by rows and by bytes. A hint that
 * exceeds a limit or finds the disk full is dropped and counted, leaving the row to anti-entropy
 * ({@code SliceComparison}). Thread-safe.
 */
public final class HintStore implements HintKeeper {
  private static final Logger LOG = LoggerFactory.getLogger(HintStore.class);
  private static final Duration SYNC_WITHIN = Duration.ofMillis(100);
  private static final long PAGE_BYTES = 1 << 20;

  /**
   * The divisor that limits distant hints to a share of the writer's queue, leaving room for local
   * writes.
   */
  private static final int DISTANT_SHARE = 4;

  /** The position before a node's first hint. */
  static final byte[] START = {};

  private final RowStore store;
  private final ReplicaWriter writer;
  private final HintTotals totals;
  private final long rowsMax;
  private final long bytesMax;
  private final BooleanSupplier hasRoom;
  private final AtomicLong dropped = new AtomicLong();
  private final Map<String, Long> earliestExpiries = new ConcurrentHashMap<>();
  private final AtomicLong distantBytes = new AtomicLong();
  private volatile DistantHints distant = DistantHints.NONE;
  private volatile Runnable listener = () -> {};

  /** A row awaiting delivery. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Hint(byte[] diskKey, ReplicaKey key, Row row) {}

  /** Hints, and the position of the next page, which is {@link #START} after the last page. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Page(List<Hint> hints, byte[] next) {
    boolean isLast() {
      return next.length == 0;
    }
  }

  /**
   * Creates a hint store that includes the hints already on disk.
   *
   * @param rowsMax the maximum number of hints per node
   * @param bytesMax the maximum size of keys and values per node
   * @param hasRoom tests whether this node's disk has free space
   */
  public HintStore(
      RowStore store, ReplicaWriter writer, long rowsMax, long bytesMax, BooleanSupplier hasRoom) {
    this.store = store;
    this.writer = writer;
    this.totals = writer.hints();
    this.rowsMax = rowsMax;
    this.bytesMax = bytesMax;
    this.hasRoom = hasRoom;
    totals.all().keySet().forEach(node -> earliestExpiries.put(node, 0L)); // unknown until swept
  }

  /**
   * Invalidates the stored totals, so that hints are recounted when next loaded. Used when the
   * store may have lost data.
   */
  public static void invalidateTotals(RowStore store) {
    HintTotals.invalidate(store);
  }

  @Override
  public void keep(String node, ReplicaKey key, Row row) {
    HintTotals.Total kept = totals.of(node);
    boolean fits = kept.rows() < rowsMax && kept.bytes() + row.payload().size() <= bytesMax;
    long charged = 0;
    if (distant.isDistant(node)) {
      distant.missed(node);
      charged = Footprints.REQUEST_BYTES + 2L * key.key().size() + row.payload().size();
      fits &= distantBytes.get() < writer.queuedBytesMax() / DISTANT_SHARE;
    }
    if (fits && (row.isDeleted() || hasRoom.getAsBoolean())) {
      write(node, key, row, charged);
    } else {
      dropped.incrementAndGet();
      reportDropped(node);
    }
  }

  private void write(String node, ReplicaKey key, Row row, long charged) {
    byte[] diskKey = diskKey(node, key, row);
    distantBytes.addAndGet(charged);
    Futures.onCompletion(
        writer.store(diskKey, row, SYNC_WITHIN),
        (stored, failure) -> {
          distantBytes.addAndGet(-charged);
          if (failure == null) {
            noteExpiry(node, expiryMillis(row));
            listener.run();
          } else {
            dropped.incrementAndGet();
            reportDropped(node);
            LOG.debug("Cannot store a hint for {}", node, failure);
          }
        });
  }

  private void reportDropped(String node) {
    if (distant.isDistant(node)) {
      distant.dropped(node);
    }
  }

  public void observe(DistantHints observer) {
    distant = observer;
  }

  /** Deletes an expired hint. Its target may still have an older value, until anti-entropy. */
  CompletionStage<Void> expired(String node, Hint hint) {
    reportDropped(node);
    return delivered(node, hint);
  }

  /** Sets the listener that is called after a hint is stored. It must not block. */
  void onStored(Runnable listener) {
    this.listener = listener;
  }

  /** Deletes a delivered hint, unless a newer row has replaced it. */
  public CompletionStage<Void> delivered(String node, Hint hint) {
    return writer
        .remove(hint.diskKey(), hint.row().version(), SYNC_WITHIN)
        .thenAccept(removed -> {});
  }

  /** Returns true if the writer is healthy, so that hints can be read and deleted. */
  boolean isHealthy() {
    return writer.failure().isEmpty() && !writer.stalls().hasSteppedAside();
  }

  /** Deletes all hints for a node without reading them. */
  CompletionStage<Void> discard(String node) {
    reportDropped(node);
    return writer.removeHints(prefix(node).toBytes(), SYNC_WITHIN).thenAccept(removed -> {});
  }

  /** Deletes the hints for all other targets. */
  public void keepFor(Set<String> targets) {
    for (String node : pending().keySet()) {
      if (!targets.contains(node)) {
        Futures.onCompletion(
            discard(node),
            (done, failure) -> {
              if (failure != null) {
                LOG.debug(
                    "Cannot discard the hints for {}; will retry in the next epoch", node, failure);
              }
            });
      }
    }
  }

  /** Returns the first page of a node's hints, in key order. */
  public List<Hint> firstPage(String node, int rowLimit) {
    return page(node, START, rowLimit).hints();
  }

  /**
   * Returns a page of a node's hints, in key order. Resuming from {@link Page#next} avoids stepping
   * over the RocksDB tombstones of the hints that were already deleted.
   */
  Page page(String node, byte[] from, int rowLimit) {
    return page(node, from, rowLimit, PAGE_BYTES);
  }

  Page page(String node, byte[] from, int rowLimit, long byteLimit) {
    RowKey prefix = prefix(node);
    List<Hint> hints = new ArrayList<>();
    long bytes = 0;
    try (RowStore.View view = store.snapshot()) {
      byte[] first = from.length == 0 ? prefix.toBytes() : from;
      PageLimit limit = new PageLimit(rowLimit, byteLimit);
      for (var entry : view.scan(first, prefix.toPrefixEndBytes(), limit)) {
        hints.add(hint(prefix, entry));
        bytes += entry.key().length + entry.value().length;
      }
    }
    boolean isFull = hints.size() == rowLimit || bytes >= byteLimit;
    return new Page(
        hints, isFull ? RowKey.successor(hints.get(hints.size() - 1).diskKey()) : START);
  }

  /**
   * Returns the time from which a hint is no longer worth delivering, or {@link Long#MAX_VALUE}.
   * Only plain rows qualify: a row with other flags may hold state that outlives its expiry.
   */
  static long expiryMillis(Row row) {
    boolean isPlain = (row.flags() & ~Row.DELETED) == 0;
    return isPlain && row.expiryMillis() != 0 ? row.expiryMillis() : Long.MAX_VALUE;
  }

  /** Returns a lower bound on the expiry of a node's hints. */
  long earliestExpiryMillis(String node) {
    return earliestExpiries.getOrDefault(node, Long.MAX_VALUE);
  }

  /** Clears the bound. The caller must then note the expiry of each remaining hint. */
  void resetEarliestExpiry(String node) {
    earliestExpiries.remove(node);
  }

  void noteExpiry(String node, long expiryMillis) {
    if (expiryMillis != Long.MAX_VALUE) {
      earliestExpiries.merge(node, expiryMillis, Math::min);
    }
  }

  private static Hint hint(RowKey prefix, RowStore.Entry entry) {
    ByteString rest = RowKey.parse(entry.key()).rest();
    RowKey key = RowKey.parse(rest.substring(prefix.rest().size()).toByteArray());
    Row row = RowCodec.decode(entry.key(), entry.value());
    return key.kind() == Kind.VERSION
        ? HintedVersion.parse(key).hint(entry.key(), row)
        : new Hint(
            entry.key(), new ReplicaKey(key.keyspaceIncarnation(), key.shard(), key.rest()), row);
  }

  public Map<String, Long> pending() {
    Map<String, Long> pending = new TreeMap<>();
    totals
        .all()
        .forEach((node, total) -> {
          if (total.rows() > 0) {
            pending.put(node, total.rows());
          }
        });
    return pending;
  }

  public long total() {
    return totals.all().values().stream().mapToLong(HintTotals.Total::rows).sum();
  }

  public long totalBytes() {
    return totals.all().values().stream().mapToLong(HintTotals.Total::bytes).sum();
  }

  /** Returns the number of hints dropped since this node started. */
  public long dropped() {
    return dropped.get();
  }

  private static RowKey prefix(String node) {
    byte[] id = node.getBytes(UTF_8);
    ByteString named =
        ByteString.copyFrom(new byte[] {(byte) id.length}).concat(ByteString.copyFrom(id));
    return new RowKey(Kind.HINT, 0, 0, named);
  }

  private byte[] diskKey(String node, ReplicaKey key, Row row) {
    return writer.conflicts().isOn(key.keyspaceIncarnation())
        ? diskKey(node, HintedVersion.of(key, row).toBytes())
        : diskKey(node, key);
  }

  static byte[] diskKey(String node, ReplicaKey key) {
    return diskKey(node, key.toBytes());
  }

  private static byte[] diskKey(String node, byte[] row) {
    ByteString rest = prefix(node).rest().concat(ByteString.copyFrom(row));
    return new RowKey(Kind.HINT, 0, 0, rest).toBytes();
  }
}
