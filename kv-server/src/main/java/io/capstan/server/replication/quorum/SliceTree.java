package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.ArrayList;
import java.util.List;

/**
 * The hash tree of one slice of a keyspace (Merkle, <em>A Digital Signature Based on a Conventional
 * Encryption Function</em>, 1987; protocols.md Q9). A leaf is the sum of the hashes of its rows,
 * and what is above leaves is their sum: so a row that changes takes one addition, in whatever
 * order rows come.
 *
 * <p>Only the leaves are kept. While rows are read for the first time there are many; {@link #fit}
 * leaves as many as the rows are worth.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class SliceTree {
  /** How many bits tell leaves apart at most. */
  static final int BITS_MAX = 14;

  private static final int BITS_MIN = 4;
  private static final int ROWS_OF_A_LEAF = 2;

  // Guarded by this. Of each leaf two words; none before the first row, as many slices have no
  // rows.
  private int bits = BITS_MAX;
  private long[] leaves = {};
  private SliceSum total = SliceSum.EMPTY;
  private long deleted;
  private long removableFromMillis = Long.MAX_VALUE;

  /** A row is there now. */
  synchronized void add(HashedRow row) {
    change(row, 1);
    removableFromMillis = Math.min(removableFromMillis, row.removableFromMillis());
  }

  /** A row is not there any more. */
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

  /** Keeps so many leaves as the rows are worth. */
  synchronized void fit() {
    int wanted = BITS_MIN;
    while (wanted < bits && total.rows() > (long) ROWS_OF_A_LEAF << wanted) {
      wanted++;
    }
    long[] fewer = new long[2 << wanted];
    for (int leaf = 0; leaf < leaves.length / 2; leaf++) {
      int into = leaf >>> (bits - wanted);
      fewer[2 * into] += leaves[2 * leaf];
      fewer[2 * into + 1] += leaves[2 * leaf + 1];
    }
    leaves = fewer;
    bits = wanted;
  }

  /** Whether there are far more rows by now than the leaves are made for. */
  synchronized boolean isOutgrown() {
    return bits < BITS_MAX && total.rows() > (long) ROWS_OF_A_LEAF << (bits + 2);
  }

  /** The sum of all rows. */
  synchronized SliceSum total() {
    return total;
  }

  /** How many of the rows say that a key was deleted. */
  synchronized long deleted() {
    return deleted;
  }

  /** No row could be removed before that time. {@link Long#MAX_VALUE}: none ever, as it is now. */
  synchronized long removableFromMillis() {
    return removableFromMillis;
  }

  /** Forgets from when on rows can be removed: whoever looks at all of them now says it anew. */
  synchronized void lookAnew() {
    removableFromMillis = Long.MAX_VALUE;
  }

  /** There is a row that can be removed from that time on. */
  synchronized void removableFrom(long millis) {
    removableFromMillis = Math.min(removableFromMillis, millis);
  }

  /** Short sums of the parts that a question names. */
  synchronized TreeAnswer answer(TreeQuestion question) {
    int wanted = question.parts().bits() + question.below();
    if (question.below() < 0 || wanted > bits) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the hash tree of slice %d has %d bits now, and %d were asked for; ask again from its root"
              .formatted(question.slice(), bits, wanted));
    }
    allocate();
    List<Long> sums = new ArrayList<>();
    question.parts().numbers().stream()
        .forEach(
            part -> {
              for (int child = part << question.below();
                  child < (part + 1) << question.below();
                  child++) {
                long sum = sum(child, bits - wanted, question.salt());
                sums.add(question.isProof() ? sum : sum >>> 48);
              }
            });
    return new TreeAnswer(bits, sums);
  }

  /** The salted sum of a part that is so many bits above the leaves. */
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
