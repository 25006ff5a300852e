package io.capstan.server.eventual.merkle;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreException;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Merkle trees of this node's slices (repair.md Q9). A tree is built by scanning its slice, or
 * restored from a {@link TreeFile}. Every change of a row must go through this class, which also
 * keeps the {@link StampTable} exact.
 *
 * <p>Thread-safe. A slice's lock is held while its rows change, so a tree under construction
 * receives exactly the batches that follow its snapshot. Readers of a tree never acquire that lock.
 */
public final class MerkleTrees {
  private static final Logger LOG = LoggerFactory.getLogger(MerkleTrees.class);
  private static final PageLimit STEP = new PageLimit(256, 256 << 10);
  private static final long BUDGET_BYTES =
      Math.min(256L << 20, Runtime.getRuntime().maxMemory() / 16);

  private final RowStore store;
  private final Ticker ticker;
  private final TreeTable table;
  private final StampTable stamps;
  private final SliceLocks locks = new SliceLocks();
  private final WriteMarks marks = new WriteMarks();
  // Allows one scan for requests at a time.
  private final ReentrantLock scanLock = new ReentrantLock();
  // The storage keys of unreadable rows.
  private final Set<ByteString> corruptKeys =
      new ConcurrentSkipListSet<>(ByteString.unsignedLexicographicalComparator());
  private final AtomicBoolean isScanWanted = new AtomicBoolean();
  private volatile Executor loader = Runnable::run;
  private volatile IoBudget requestBudget = IoBudget.UNLIMITED;

  /**
   * A row change in a batch. Either side is null if the row is absent.
   *
   * @param unread the hash of a value that is replaced or removed without being read, instead of
   *     {@code before}
   */
  public record Change(
      RowKey key,
      @Nullable EncodedRow before,
      @Nullable EncodedRow after,
      @Nullable SliceSum unread) {
    public Change(RowKey key, @Nullable EncodedRow before, @Nullable EncodedRow after) {
      this(key, before, after, null);
    }
  }

  public MerkleTrees(RowStore store, Ticker ticker) {
    this(store, ticker, new BoundedStampTable());
  }

  public MerkleTrees(RowStore store, Ticker ticker, StampTable stamps) {
    this(store, ticker, stamps, BUDGET_BYTES);
  }

  MerkleTrees(RowStore store, Ticker ticker, StampTable stamps, long budgetBytes) {
    this.store = store;
    this.ticker = ticker;
    this.stamps = stamps;
    this.table = new TreeTable(budgetBytes);
  }

  /** Returns the summary of a stored row, or null if the caller must read the row. */
  public @Nullable RowSummary summary(byte[] diskKey) {
    return stamps.get(diskKey);
  }

  /** Limits the scans of {@link #of}. After a crash, comparisons request every tree. */
  public void setBudget(IoBudget budget) {
    requestBudget = budget;
  }

  /** Writes a batch and updates the trees. Batches of different slices run concurrently. */
  public void write(RowStore.Batch batch, List<Change> changes) {
    BitSet slices = new BitSet(Token.SLICES);
    int[] subranges = new int[changes.size()];
    for (int i = 0; i < subranges.length; i++) {
      slices.set(changes.get(i).key().shard());
      subranges[i] = HashedRow.subrangeOf(changes.get(i).key());
    }
    locks.holding(slices, () -> write(batch, changes, subranges, slices));
  }

  private void write(RowStore.Batch batch, List<Change> changes, int[] subranges, BitSet slices) {
    boolean applied = false;
    for (int subrange : subranges) {
      marks.begin(subrange);
    }
    try {
      store.write(batch);
      MessageDigest sha256 = Sha256.begin();
      for (int i = 0; i < subranges.length; i++) {
        apply(changes.get(i), subranges[i], sha256);
      }
      applied = true;
    } finally {
      if (!applied) { // a failed write may have taken effect
        forget(slice -> slices.get(slice.slice()));
      }
      for (int subrange : subranges) {
        marks.end(subrange);
      }
    }
  }

  private void apply(Change change, int subrange, MessageDigest sha256) {
    KeyspaceSlice slice =
        new KeyspaceSlice(change.key().keyspaceIncarnation(), change.key().shard());
    LiveTree live = table.get(slice);
    LiveTree building = table.building(slice);
    HashedChange hashed = new HashedChange(change, subrange, sha256);
    hashed.applyTo(stamps);
    hashed.applyTo(live);
    hashed.applyTo(building);
    if (live == null || (hashed.addsRow() && table.needsScan(live))) {
      wantScan();
    }
  }

  /** Discards the trees of some slices, and runs a bulk change of their rows, such as a removal. */
  public void remove(Predicate<KeyspaceSlice> slices, Runnable removal) {
    locks.holdingAll(() -> {
      forget(slices);
      try {
        removal.run();
      } finally {
        forget(slices); // a keyspace may have been dropped in the meantime
      }
    });
  }

  /**
   * Runs an ingestion after which a slice has exactly the rows that were added to {@code tree}. If
   * the ingestion throws, the slice is left without a tree.
   */
  public void adopt(KeyspaceSlice slice, MerkleTree tree, Runnable ingestion) {
    LiveTree built = new LiveTree(tree, ticker.nanos(), null);
    var unused =
        locks.holding(
            slice.slice(),
            () -> {
              forget(slice::equals);
              table.begin(slice, built);
              try {
                ingestion.run();
                return table.finish(slice, built);
              } finally {
                table.cancel(slice, built);
              }
            });
  }

  /**
   * Runs an ingestion that adds the rows of {@code added} to a slice, which has none of their keys.
   * A slice without a tree remains without one.
   */
  public void append(KeyspaceSlice slice, MerkleTree added, Runnable ingestion) {
    var unused =
        locks.holding(
            slice.slice(),
            () -> {
              LiveTree before = table.get(slice);
              boolean hasTree = before != null && load(slice, before);
              forget(slice::equals);
              if (hasTree) {
                added.addAll(requireNonNull(before).tree);
                adopt(slice, added, ingestion);
              } else {
                ingestion.run();
              }
              return hasTree;
            });
  }

  /** Discards trees and stamps that may no longer match the disk. Trees are rebuilt on next use. */
  public void forget(Predicate<KeyspaceSlice> slices) {
    stamps.forget(slices);
    table.discard(slices);
  }

  /** Returns the existing trees, whose leaves may be on disk. Never blocks. */
  public Map<KeyspaceSlice, MerkleTree> present() {
    Map<KeyspaceSlice, MerkleTree> present = new HashMap<>();
    table.all().forEach((slice, live) -> present.put(slice, live.tree));
    return present;
  }

  /** Returns a slice's tree if it exists. Its leaves may be on disk. Never blocks. */
  public Optional<MerkleTree> find(KeyspaceSlice slice) {
    return Optional.ofNullable(table.get(slice)).map(live -> live.tree);
  }

  /** Returns the heap that the leaves occupy once all are loaded. */
  public long bytes() {
    return table.bytes();
  }

  /** Returns a lower bound on when a row becomes removable, for each scanned slice that has one. */
  public Map<KeyspaceSlice, Long> removableFromMillis() {
    Map<KeyspaceSlice, Long> slices = new HashMap<>();
    present()
        .forEach((slice, tree) -> {
          long from = tree.removableFromMillis();
          if (from != Long.MAX_VALUE) {
            slices.put(slice, from);
          }
        });
    return slices;
  }

  /**
   * Reads a key's leaf at a depth of at most {@code bitsMax}. Returns null if the leaves are not in
   * memory, and has them loaded or built in the background. Never blocks.
   */
  public @Nullable LeafRead leaf(KeyspaceSlice slice, ByteString key, int bitsMax) {
    LiveTree live = table.get(slice);
    if (live == null) {
      wantScan();
    } else if (live.tree.hasLeaves()) {
      return new LeafRead(
          live, marks, Token.partOf(key.toByteArray(), MerkleTree.BITS_MAX), bitsMax);
    } else if (live.requestLoad()) {
      try {
        loader.execute(() -> load(slice, live));
      } catch (RejectedExecutionException stopping) {
        // The caller reads the row instead.
      }
    }
    return null;
  }

  /**
   * Returns the tree of a slice with its leaves. A missing tree is built on the calling thread,
   * which cancels a build by the {@link Scrubber}.
   */
  public MerkleTree of(KeyspaceSlice slice) {
    while (true) {
      LiveTree live = table.get(slice);
      if (live == null) {
        buildIfMissing(slice);
      } else if (load(slice, live)) {
        return live.tree;
      }
    }
  }

  /** Answers a request like the tree from {@link #of}, but reads only the saved nodes it needs. */
  public MerkleResponse answer(MerkleRequest request) {
    KeyspaceSlice slice = new KeyspaceSlice(request.keyspaceIncarnation(), request.slice());
    LiveTree live = table.get(slice);
    try {
      if (live != null) {
        MerkleResponse response = live.answer(request);
        if (!live.isDiscarded()) {
          return response;
        }
      }
    } catch (IOException e) {
      discardUnreadable(slice, e);
    }
    return of(slice).answer(request);
  }

  private boolean load(KeyspaceSlice slice, LiveTree live) {
    try {
      live.load();
      return true;
    } catch (IOException e) {
      discardUnreadable(slice, e);
      return false;
    }
  }

  private void discardUnreadable(KeyspaceSlice slice, IOException e) {
    LOG.warn("Cannot load the saved Merkle tree of {}; will rebuild it: {}", slice, e.toString());
    forget(slice::equals);
  }

  private void buildIfMissing(KeyspaceSlice slice) {
    scanLock.lock();
    try {
      scanIf(() -> table.get(slice) == null, slice, requestBudget);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down");
    } finally {
      scanLock.unlock();
    }
  }

  /**
   * Rebuilds a slice's tree within an I/O budget, while the old tree stays in use. If the slice is
   * unreadable, the old tree is discarded, so that requests for its digest report the corruption.
   */
  void scrub(KeyspaceSlice slice, IoBudget budget) throws InterruptedException {
    try {
      scanIf(() -> table.building(slice) == null, slice, budget);
    } catch (CorruptRowException | StoreException e) {
      forget(slice::equals);
      throw e;
    }
  }

  private void scanIf(BooleanSupplier isNeeded, KeyspaceSlice slice, IoBudget budget)
      throws InterruptedException {
    LiveTree built = new LiveTree(new MerkleTree(), ticker.nanos(), null);
    Supplier<Optional<RowStore.View>> begin =
        () -> {
          if (!isNeeded.getAsBoolean()) {
            return Optional.empty();
          }
          table.begin(slice, built);
          return Optional.of(store.uncachedSnapshot());
        };
    try (RowStore.View view = locks.holding(slice.slice(), begin).orElse(null)) {
      if (view != null) {
        addRows(slice, view, built, budget);
        var unused = locks.holding(slice.slice(), () -> publish(slice, built));
      }
    } finally {
      table.cancel(slice, built);
    }
  }

  private void addRows(KeyspaceSlice slice, RowStore.View view, LiveTree built, IoBudget budget)
      throws InterruptedException {
    MessageDigest sha256 = Sha256.begin();
    RowKey rows = new ShardKeys(slice.slice()).row(slice.keyspaceIncarnation(), ByteString.EMPTY);
    CorruptRowException corruption = null;
    long unpaidBytes = 0;
    for (Entry entry : view.entries(rows, STEP)) {
      try {
        built.tree.add(entry.key(), EncodedRow.decode(entry.key(), entry.value()), sha256);
      } catch (CorruptRowException e) {
        corruptKeys.add(ByteString.copyFrom(entry.key()));
        corruption = e;
      }
      unpaidBytes += entry.bytes();
      if (unpaidBytes >= STEP.bytes()) {
        budget.acquire(unpaidBytes);
        unpaidBytes = 0;
      }
      if (built.isDiscarded()) {
        return;
      }
    }
    if (corruption != null) {
      throw corruption;
    }
    if (unpaidBytes > 0) {
      budget.acquire(unpaidBytes);
    }
  }

  private boolean publish(KeyspaceSlice slice, LiveTree built) {
    LiveTree before = table.get(slice);
    boolean published = table.finish(slice, built);
    if (published && before != null && !before.tree.total().equals(built.tree.total())) {
      stamps.forget(slice::equals);
      LOG.error(
          "The rows on disk for {} differ from those written; anti-entropy will compare them with"
              + " the other replicas",
          slice);
    }
    return published;
  }

  /** Makes the {@link Scrubber} look for missing trees soon. */
  public void wantScan() {
    if (!isScanWanted.get()) {
      isScanWanted.set(true);
    }
  }

  /** Returns true if a missing or outgrown tree was noticed since the last call. */
  boolean takeScanWanted() {
    return isScanWanted.getAndSet(false);
  }

  TreeTable table() {
    return table;
  }

  /**
   * Restores the trees that were saved for the store's state. Must precede any change of a row.
   *
   * @param loader reads the leaves when they are first needed
   */
  public void restore(TreeFile file, Executor loader) {
    this.loader = loader;
    table.restore(file.read());
  }

  /** Saves the trees. The store must have been closed without an error. */
  public void save(TreeFile file) {
    locks.holdingAll(() -> {
      table.all().forEach(this::load);
      file.write(Map.copyOf(table.all()));
    });
  }

  /** Returns the storage keys of the corrupt rows found since the last call. */
  public List<ByteString> takeCorrupt() {
    List<ByteString> taken = new ArrayList<>();
    corruptKeys.removeIf(taken::add);
    return taken;
  }
}
