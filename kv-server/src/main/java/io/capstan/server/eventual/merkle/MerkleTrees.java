package io.capstan.server.eventual.merkle;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Ticker;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.util.Sha256;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The in-memory Merkle trees of this node's slices (repair.md Q9). A tree is built by scanning its
 * slice on first use, and {@code ReplicaWriter} then keeps it up to date. Each slice is rescanned
 * once a day, which serves as a scrub for silent corruption. Thread-safe. The lock is held while a
 * batch is written, so a tree under construction receives exactly the batches that follow its
 * snapshot.
 */
public final class MerkleTrees {
  private static final Logger LOG = LoggerFactory.getLogger(MerkleTrees.class);
  private static final PageLimit STEP = new PageLimit(256, 256 << 10);
  private static final long RESCAN_NANOS = Duration.ofDays(1).toNanos();

  private final RowStore store;
  private final Ticker ticker;
  private final ReentrantLock lock = new ReentrantLock();
  // Allows one slice scan at a time.
  private final ReentrantLock scanLock = new ReentrantLock();
  // The storage keys of unreadable rows.
  private final Set<ByteString> corruptKeys =
      new ConcurrentSkipListSet<>(ByteString.unsignedLexicographicalComparator());

  // Modified under lock.
  private final Map<KeyspaceSlice, Kept> trees = new ConcurrentHashMap<>();
  // Guarded by lock.
  private @Nullable Growing growing;

  private record Kept(MerkleTree tree, long readNanos) {}

  /** A tree that is being built from a snapshot. */
  private record Growing(KeyspaceSlice slice, MerkleTree tree) {}

  /** A row change in a batch. Either side is null if the row is absent. */
  public record Change(RowKey key, @Nullable EncodedRow before, @Nullable EncodedRow after) {}

  public MerkleTrees(RowStore store, Ticker ticker) {
    this.store = store;
    this.ticker = ticker;
  }

  /** Writes a batch and updates the trees atomically. */
  public void write(RowStore.Batch batch, List<Change> changes) {
    lock.lock();
    try {
      store.write(batch);
      MessageDigest sha256 = Sha256.begin();
      for (Change change : changes) {
        RowKey key = change.key();
        KeyspaceSlice slice = new KeyspaceSlice(key.keyspaceIncarnation(), key.shard());
        Kept kept = trees.get(slice);
        if (kept != null) {
          apply(change, kept.tree(), sha256);
        }
        if (growing != null && growing.slice().equals(slice)) {
          apply(change, growing.tree(), sha256);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  private static void apply(Change change, MerkleTree tree, MessageDigest sha256) {
    byte[] diskKey = change.key().toBytes();
    int part = HashedRow.partOf(change.key());
    if (change.before() != null) {
      tree.remove(HashedRow.of(diskKey, part, change.before(), sha256));
    }
    if (change.after() != null) {
      tree.add(HashedRow.of(diskKey, part, change.after(), sha256));
    }
  }

  /** Runs the removal of whole slices and discards their trees. */
  public void remove(Predicate<KeyspaceSlice> slices, Runnable removal) {
    lock.lock();
    try {
      removal.run();
    } finally {
      forget(slices); // the lock is reentrant
      lock.unlock();
    }
  }

  /** Discards trees that may no longer match the disk. They are rebuilt on next use. */
  public void forget(Predicate<KeyspaceSlice> slices) {
    lock.lock();
    try {
      trees.keySet().removeIf(slices);
      if (growing != null && slices.test(growing.slice())) {
        growing = null;
      }
    } finally {
      lock.unlock();
    }
  }

  /** Returns the trees that have been built so far. Does not wait for a write in progress. */
  public Map<KeyspaceSlice, MerkleTree> present() {
    Map<KeyspaceSlice, MerkleTree> present = new HashMap<>();
    trees.forEach((slice, kept) -> present.put(slice, kept.tree()));
    return present;
  }

  /** Returns a lower bound on when a row becomes removable, for each scanned slice that has one. */
  public Map<KeyspaceSlice, Long> removableFromMillis() {
    Map<KeyspaceSlice, Long> slices = new HashMap<>();
    present()
        .forEach(
            (slice, tree) -> {
              long from = tree.removableFromMillis();
              if (from != Long.MAX_VALUE) {
                slices.put(slice, from);
              }
            });
    return slices;
  }

  /** Returns the tree of a slice, scanning the slice if necessary. */
  public MerkleTree of(KeyspaceSlice slice) {
    scanLock.lock();
    try {
      MerkleTree tree = fresh(slice);
      while (tree == null) {
        tree = read(slice);
      }
      return tree;
    } finally {
      scanLock.unlock();
    }
  }

  private @Nullable MerkleTree fresh(KeyspaceSlice slice) {
    lock.lock();
    try {
      Kept kept = trees.get(slice);
      if (kept == null
          || kept.tree().isOutgrown()
          || ticker.nanos() - kept.readNanos() >= RESCAN_NANOS) {
        return null;
      }
      return kept.tree();
    } finally {
      lock.unlock();
    }
  }

  /** Builds a tree by scanning its slice. Returns null if it was discarded during the scan. */
  private @Nullable MerkleTree read(KeyspaceSlice slice) {
    Growing started = new Growing(slice, new MerkleTree());
    RowStore.View view;
    lock.lock();
    try {
      view = store.uncachedSnapshot();
      growing = started;
    } finally {
      lock.unlock();
    }
    try (view) {
      read(slice, view, started.tree());
    } catch (RuntimeException e) {
      abort(started);
      throw e;
    }
    started.tree().fit();
    return publish(started);
  }

  private void read(KeyspaceSlice slice, RowStore.View view, MerkleTree tree) {
    MessageDigest sha256 = Sha256.begin();
    RowKey rows = new ShardKeys(slice.slice()).row(slice.keyspaceIncarnation(), ByteString.EMPTY);
    List<CorruptRowException> unreadable = new ArrayList<>();
    for (Entry entry : view.entries(rows, STEP)) {
      try {
        EncodedRow row = EncodedRow.decode(entry.key(), entry.value());
        int part = HashedRow.partOf(RowKey.parse(entry.key()));
        tree.add(HashedRow.of(entry.key(), part, row, sha256));
      } catch (CorruptRowException e) {
        corruptKeys.add(ByteString.copyFrom(entry.key()));
        unreadable.add(e);
      }
    }
    if (!unreadable.isEmpty()) {
      throw unreadable.get(0);
    }
  }

  private void abort(Growing started) {
    lock.lock();
    try {
      growing = started.equals(growing) ? null : growing;
    } finally {
      lock.unlock();
    }
  }

  private @Nullable MerkleTree publish(Growing grown) {
    lock.lock();
    try {
      if (!grown.equals(growing)) {
        return null;
      }
      growing = null;
      Kept before = trees.put(grown.slice(), new Kept(grown.tree(), ticker.nanos()));
      if (before != null && !before.tree().total().equals(grown.tree().total())) {
        LOG.error(
            "The rows on disk for {} differ from those written; anti-entropy will compare them with"
                + " the other replicas",
            grown.slice());
      }
      return grown.tree();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the storage keys of the corrupt rows found since the last call. */
  public List<ByteString> takeCorrupt() {
    List<ByteString> taken = new ArrayList<>();
    corruptKeys.removeIf(taken::add);
    return taken;
  }
}
