package io.capstan.server.eventual.merkle;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import java.util.BitSet;
import java.util.List;

/**
 * A set of Merkle tree nodes at one depth. Each subrange contains the slice's keys whose hashes
 * share the same bits after those that select the slice.
 *
 * @param bits the depth, as the number of hash bits that identify a subrange
 * @param numbers the subrange numbers; must not be modified
 */
public record Subranges(int bits, BitSet numbers) {
  /** The whole slice. */
  public static final Subranges ALL = of(0, List.of(0));

  public Subranges {
    if (bits < 0 || bits > MerkleTree.BITS_MAX || numbers.length() > 1 << bits) {
      throw new IllegalArgumentException("parts " + numbers + " of " + bits + " bits");
    }
  }

  public static Subranges of(int bits, Iterable<Integer> numbers) {
    BitSet set = new BitSet();
    for (int number : numbers) {
      if (number < 0 || number >= 1 << Math.min(bits, MerkleTree.BITS_MAX)) {
        throw new IllegalArgumentException("part " + number + " of " + bits + " bits");
      }
      set.set(number);
    }
    return new Subranges(bits, set);
  }

  public boolean isEmpty() {
    return numbers.isEmpty();
  }

  /** Returns true if a key of the slice belongs to one of these subranges. */
  public boolean include(ByteString key) {
    return bits == 0 ? !isEmpty() : numbers.get(Token.partOf(key.toByteArray(), bits));
  }

  /**
   * Returns the descendants of these subranges whose digests differ.
   *
   * @param below the number of levels to descend
   * @param sums the digests of all descendants at that depth, in order
   * @param others the corresponding digests from another replica
   */
  public Subranges differing(int below, List<Long> sums, List<Long> others) {
    BitSet differing = new BitSet();
    int at = 0;
    for (int subrange = numbers.nextSetBit(0);
        subrange >= 0;
        subrange = numbers.nextSetBit(subrange + 1)) {
      for (int child = subrange << below; child < (subrange + 1) << below; child++) {
        if (!sums.get(at).equals(others.get(at))) {
          differing.set(child);
        }
        at++;
      }
    }
    return new Subranges(bits + below, differing);
  }
}
