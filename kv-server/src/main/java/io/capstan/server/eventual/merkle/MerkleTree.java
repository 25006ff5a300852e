package io.capstan.server.eventual.merkle;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowKey;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * The Merkle tree of one slice of a keyspace (Merkle, <em>A Digital Signature Based on a
 * Conventional Encryption Function</em>, 1987; repair.md Q9). A leaf is the sum of its rows' hashes
 * and an inner node is the sum of its leaves, so updates take constant time and their order does
 * not matter.
 *
 * <p>Only the leaves are stored. The tree has its maximum depth while it is built, and is then
 * folded to suit the row count and the heap budget. A restored tree starts with zeros as leaves,
 * which collect changes until the saved leaves are added to them.
 *
 * <p>Thread-safe. The monitor is never held during I/O, and {@link #leaf} does not acquire it.
 */
public final class MerkleTree {
  /** The maximum depth of the tree. */
  public static final int BITS_MAX = 14;

  static final int BITS_MIN = 4;
  static final int LEAF_BYTES = 2 * Long.BYTES;
  private static final int ROWS_PER_LEAF = 1;
  private static final AtomicLongArray ZEROS = new AtomicLongArray(0);

  // Modified under this. Two words per leaf, allocated lazily because many slices are empty.
  private volatile AtomicLongArray leaves = ZEROS;
  private volatile int bits = BITS_MAX;
  private volatile boolean hasLeaves = true;

  // Guarded by this.
  private SliceSum total = SliceSum.EMPTY;
  private long fittedRows;
  private long deleted;
  private long removableFromMillis = Long.MAX_VALUE;
  private long expiresFromMillis = Long.MAX_VALUE;

  // The bounds of the rows reported since the last sweep began. Guarded by this.
  private long sweptRemovableMillis = Long.MAX_VALUE;
  private long sweptExpiresMillis = Long.MAX_VALUE;

  /** The state of a tree apart from its leaves. */
  record Summary(
      int bits, SliceSum total, long deleted, long removableFromMillis, long expiresFromMillis) {}

  /** Creates an empty tree. */
  public MerkleTree() {}

  /** Restores a tree, whose leaves follow through {@link #addSavedLeaves}. */
  MerkleTree(Summary saved) {
    bits = saved.bits();
    total = saved.total();
    fittedRows = total.rows();
    deleted = saved.deleted();
    removableFromMillis = saved.removableFromMillis();
    expiresFromMillis = saved.expiresFromMillis();
    hasLeaves = total.rows() == 0;
  }

  /**
   * Adds a row to a tree that is being built for {@link MerkleTrees#adopt}.
   *
   * @param sha256 a scratch digest that must not be used concurrently
   */
  public void add(byte[] diskKey, EncodedRow row, MessageDigest sha256) {
    add(HashedRow.of(diskKey, HashedRow.subrangeOf(RowKey.parse(diskKey)), row, sha256));
  }

  synchronized void add(HashedRow row) {
    change(row, 1);
    lowerBounds(row.removableFromMillis(), row.expiresMillis());
  }

  /** Adds the rows of a tree that has its leaves and no longer changes. */
  synchronized void addAll(MerkleTree other) {
    Summary more = other.summary();
    if (more.total().rows() > 0) {
      foldTo(more.bits());
      allocate();
      for (int leaf = 0; leaf < 1 << bits; leaf++) {
        Leaf sum = node(other.leaves, bits, leaf);
        addTo(leaves, leaf, sum.high(), sum.low());
      }
      total = total.plus(more.total());
      deleted += more.deleted();
      lowerBounds(more.removableFromMillis(), more.expiresFromMillis());
    }
  }

  /** Changes a row in one step, so that every digest covers its old or its new version. */
  synchronized void replace(@Nullable HashedRow before, @Nullable HashedRow after) {
    if (before != null) {
      change(before, -1);
    }
    if (after != null) {
      add(after);
    }
  }

  private void change(HashedRow row, int sign) {
    allocate();
    int leaf = row.subrange() >>> (BITS_MAX - bits);
    addTo(leaves, leaf, sign * row.sum().high(), sign * row.sum().low());
    total = sign > 0 ? total.plus(row.sum()) : total.minus(row.sum());
    deleted += row.isDeleted() ? sign : 0;
  }

  private static void addTo(AtomicLongArray words, int leaf, long high, long low) {
    words.setRelease(2 * leaf, words.getPlain(2 * leaf) + high);
    words.setRelease(2 * leaf + 1, words.getPlain(2 * leaf + 1) + low);
  }

  private void allocate() {
    if (leaves.length() == 0) {
      leaves = new AtomicLongArray(2 << bits);
    }
  }

  int bits() {
    return bits;
  }

  /** Returns the depth that suits the row count. */
  synchronized int idealBits() {
    int ideal = BITS_MIN;
    while (ideal < BITS_MAX && total.rows() > (long) ROWS_PER_LEAF << ideal) {
      ideal++;
    }
    return ideal;
  }

  /** Folds a newly built tree to the depth that suits its row count. */
  synchronized void fit() {
    fittedRows = bits == BITS_MAX ? total.rows() : 0; // a merged tree may be too shallow already
    foldTo(idealBits());
  }

  /** Reduces the depth to at most {@code bitsMax}. */
  synchronized void foldTo(int bitsMax) {
    if (bitsMax < bits && leaves.length() > 0) {
      AtomicLongArray words = leaves;
      AtomicLongArray folded = new AtomicLongArray(2 << bitsMax);
      for (int leaf = 0; leaf < 1 << bits; leaf++) {
        long high = words.getPlain(2 * leaf);
        long low = words.getPlain(2 * leaf + 1);
        if ((high | low) != 0) {
          addTo(folded, leaf >>> (bits - bitsMax), high, low);
        }
      }
      leaves = folded;
    }
    bits = Math.min(bits, bitsMax);
  }

  /**
   * Returns true if a deeper tree is worth a scan. The row count must have doubled since the last
   * scan, so all such scans together read at most twice the slice.
   */
  synchronized boolean isOutgrown(int bitsMax) {
    return bits < bitsMax
        && total.rows() > (long) ROWS_PER_LEAF << (bits + 1)
        && total.rows() >= 2 * fittedRows;
  }

  /** Returns false while the leaves of a restored tree are still on disk. */
  public boolean hasLeaves() {
    return hasLeaves;
  }

  /** Completes a restored tree with {@link SavedTree#leaves}. Idempotent. */
  synchronized void addSavedLeaves(ByteBuffer saved) {
    if (!hasLeaves) {
      allocate();
      int foldedBits = Integer.numberOfTrailingZeros(saved.remaining() / LEAF_BYTES) - bits;
      for (int leaf = 0; saved.hasRemaining(); leaf++) {
        addTo(leaves, leaf >>> foldedBits, saved.getLong(), saved.getLong());
      }
      hasLeaves = true;
    }
  }

  synchronized Summary summary() {
    return new Summary(bits, total, deleted, removableFromMillis, expiresFromMillis);
  }

  /**
   * Returns the deepest node above a subrange whose depth is at most {@code bitsMax}. Each word of
   * the digest covers every row that is not being changed; other rows may be old, new or left out.
   */
  Leaf leaf(int subrange, int bitsMax) {
    AtomicLongArray words = leaves;
    if (words.length() == 0) {
      return new Leaf(Math.min(bits, bitsMax), 0, 0);
    }
    int depth = Math.min(depthOf(words), bitsMax);
    return node(words, depth, subrange >>> (BITS_MAX - depth));
  }

  private static int depthOf(AtomicLongArray words) {
    return Integer.numberOfTrailingZeros(words.length()) - 1;
  }

  private static Leaf node(AtomicLongArray words, int depth, int number) {
    int below = depthOf(words) - depth;
    long high = 0;
    long low = 0;
    for (int leaf = number << below; leaf < (number + 1) << below; leaf++) {
      high += words.get(2 * leaf);
      low += words.get(2 * leaf + 1);
    }
    return new Leaf(depth, high, low);
  }

  /** Returns the root digest. */
  public synchronized SliceSum total() {
    return total;
  }

  /** Returns the number of tombstones. */
  public synchronized long deleted() {
    return deleted;
  }

  /** Returns a lower bound on when a current row becomes removable, or {@link Long#MAX_VALUE}. */
  public synchronized long removableFromMillis() {
    return removableFromMillis;
  }

  /** Returns a lower bound on when a current value expires, or {@link Long#MAX_VALUE}. */
  public synchronized long expiresFromMillis() {
    return expiresFromMillis;
  }

  /** Starts recomputing the bounds. The old ones stay in effect until {@link #endSweep}. */
  public synchronized void beginSweep() {
    sweptRemovableMillis = Long.MAX_VALUE;
    sweptExpiresMillis = Long.MAX_VALUE;
  }

  /** Sets the bounds to those of the rows written or reported since {@link #beginSweep}. */
  public synchronized void endSweep() {
    removableFromMillis = sweptRemovableMillis;
    expiresFromMillis = sweptExpiresMillis;
  }

  /** Lowers the bounds for a row that becomes removable and expires at the given times. */
  public synchronized void lowerBounds(long removableMillis, long expiresMillis) {
    removableFromMillis = Math.min(removableFromMillis, removableMillis);
    expiresFromMillis = Math.min(expiresFromMillis, expiresMillis);
    sweptRemovableMillis = Math.min(sweptRemovableMillis, removableMillis);
    sweptExpiresMillis = Math.min(sweptExpiresMillis, expiresMillis);
  }

  /** Returns the salted digests of the requested subranges. Requires {@link #hasLeaves}. */
  public MerkleResponse answer(MerkleRequest request) {
    return answer(request, List.of());
  }

  /**
   * Returns the same digests, given the requested nodes as saved in case the leaves are on disk.
   */
  synchronized MerkleResponse answer(MerkleRequest request, List<Leaf> saved) {
    requireDepth(request);
    allocate();
    int below = request.below();
    List<Long> sums = new ArrayList<>();
    for (int subrange : request.subranges().numbers().stream().toArray()) {
      for (int child = subrange << below; child < (subrange + 1) << below; child++) {
        Leaf node = node(leaves, request.subranges().bits() + below, child);
        long sum = salted(hasLeaves ? node : node.plus(saved.get(sums.size())), request.salt());
        sums.add(request.isProof() ? sum : sum >>> 48);
      }
    }
    return new MerkleResponse(bits, sums);
  }

  void requireDepth(MerkleRequest request) {
    int wanted = request.subranges().bits() + request.below();
    if (request.below() < 0 || request.below() > bits - request.subranges().bits()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the Merkle tree of slice %d has depth %d, but depth %d was requested; restart from the root"
              .formatted(request.slice(), bits, wanted));
    }
  }

  private static long salted(Leaf node, long salt) {
    // Multiply-shift hashing (Dietzfelbinger et al., 1997).
    long odd = salt | 1;
    return node.high() * odd + node.low() * (Long.rotateLeft(salt, 32) | 1);
  }
}
