package io.capstan.server.eventual.merkle;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.ArrayList;
import java.util.List;

/**
 * The Merkle tree of one slice of a keyspace (Merkle, <em>A Digital Signature Based on a
 * Conventional Encryption Function</em>, 1987; repair.md Q9). A leaf is the sum of its rows' hashes
 * and an inner node is the sum of its leaves, so updates take constant time and their order does
 * not matter.
 *
 * <p>Only the leaves are stored. The tree has its maximum depth during the initial scan, after
 * which {@link #fit} shrinks it to suit the row count. Thread-safe.
 */
public final class MerkleTree {
  /** The maximum depth of the tree. */
  public static final int BITS_MAX = 14;

  private static final int BITS_MIN = 4;
  private static final int ROWS_PER_LEAF = 2;

  // Guarded by this. Two words per leaf, allocated lazily because many slices are empty.
  private int bits = BITS_MAX;
  private long[] leaves = {};
  private SliceSum total = SliceSum.EMPTY;
  private long deleted;
  private long removableFromMillis = Long.MAX_VALUE;
  private long expiresFromMillis = Long.MAX_VALUE;

  synchronized void add(HashedRow row) {
    change(row, 1);
    lowerBounds(row.removableFromMillis(), row.expiresMillis());
  }

  synchronized void remove(HashedRow row) {
    change(row, -1);
  }

  private void change(HashedRow row, int sign) {
    allocate();
    int leaf = row.part() >>> (BITS_MAX - bits);
    leaves[2 * leaf] += sign * row.sum().high();
    leaves[2 * leaf + 1] += sign * row.sum().low();
    total = sign > 0 ? total.plus(row.sum()) : total.minus(row.sum());
    deleted += row.isDeleted() ? sign : 0;
  }

  private void allocate() {
    if (leaves.length == 0) {
      leaves = new long[2 << bits];
    }
  }

  /** Shrinks the tree to a depth that suits the row count. */
  synchronized void fit() {
    int wanted = BITS_MIN;
    while (wanted < bits && total.rows() > (long) ROWS_PER_LEAF << wanted) {
      wanted++;
    }
    long[] folded = new long[2 << wanted];
    for (int leaf = 0; leaf < leaves.length / 2; leaf++) {
      int into = leaf >>> (bits - wanted);
      folded[2 * into] += leaves[2 * leaf];
      folded[2 * into + 1] += leaves[2 * leaf + 1];
    }
    leaves = folded;
    bits = wanted;
  }

  /** Returns true if the row count far exceeds what the tree was sized for. */
  synchronized boolean isOutgrown() {
    return bits < BITS_MAX && total.rows() > (long) ROWS_PER_LEAF << (bits + 2);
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

  /** Resets the removal and expiry bounds, before a full scan recomputes them. */
  public synchronized void resetBounds() {
    removableFromMillis = Long.MAX_VALUE;
    expiresFromMillis = Long.MAX_VALUE;
  }

  /** Lowers the bounds for a row that becomes removable and expires at the given times. */
  public synchronized void lowerBounds(long removableMillis, long expiresMillis) {
    removableFromMillis = Math.min(removableFromMillis, removableMillis);
    expiresFromMillis = Math.min(expiresFromMillis, expiresMillis);
  }

  /** Returns the salted digests of the requested parts. */
  public synchronized MerkleResponse answer(MerkleRequest request) {
    int wanted = request.parts().bits() + request.below();
    if (request.below() < 0 || wanted > bits) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the Merkle tree of slice %d has depth %d, but depth %d was requested; restart from the root"
              .formatted(request.slice(), bits, wanted));
    }
    allocate();
    List<Long> sums = new ArrayList<>();
    request.parts().numbers().stream()
        .forEach(
            part -> {
              for (int child = part << request.below();
                  child < (part + 1) << request.below();
                  child++) {
                long sum = sum(child, bits - wanted, request.salt());
                sums.add(request.isProof() ? sum : sum >>> 48);
              }
            });
    return new MerkleResponse(bits, sums);
  }

  /** Returns the salted digest of a part that is {@code above} levels above the leaves. */
  private long sum(int part, int above, long salt) {
    long high = 0;
    long low = 0;
    for (int leaf = part << above; leaf < (part + 1) << above; leaf++) {
      high += leaves[2 * leaf];
      low += leaves[2 * leaf + 1];
    }
    // Multiply-shift hashing (Dietzfelbinger et al., 1997).
    long odd = salt | 1;
    return high * odd + low * (Long.rotateLeft(salt, 32) | 1);
  }
}
