package io.capstan.server.replication.quorum;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import java.util.BitSet;
import java.util.List;

/**
 * Parts of a slice: of its keys those whose hashes go on, behind the bits that name the slice, with
 * certain ones.
 *
 * @param bits how many bits tell the parts apart
 * @param numbers of the parts, as these bits write them; not to be changed
 */
public record SliceParts(int bits, BitSet numbers) {
  /** The whole slice. */
  public static final SliceParts ALL = of(0, List.of(0));

  public SliceParts {
    if (bits < 0 || bits > SliceTree.BITS_MAX || numbers.length() > 1 << bits) {
      throw new IllegalArgumentException("parts " + numbers + " of " + bits + " bits");
    }
  }

  /** Parts by their numbers. */
  public static SliceParts of(int bits, Iterable<Integer> numbers) {
    BitSet set = new BitSet();
    for (int number : numbers) {
      if (number < 0 || number >= 1 << Math.min(bits, SliceTree.BITS_MAX)) {
        throw new IllegalArgumentException("part " + number + " of " + bits + " bits");
      }
      set.set(number);
    }
    return new SliceParts(bits, set);
  }

  public boolean isEmpty() {
    return numbers.isEmpty();
  }

  /** Whether a key of the slice is in one of them. */
  boolean include(ByteString key) {
    return bits == 0 ? !isEmpty() : numbers.get(Token.partOf(key.toByteArray(), bits));
  }

  /**
   * The parts below these whose sums differ.
   *
   * @param below how many more bits tell them apart
   * @param sums of all parts below these, in order
   * @param others the same of another replica
   */
  SliceParts differing(int below, List<Long> sums, List<Long> others) {
    BitSet differing = new BitSet();
    int at = 0;
    for (int part = numbers.nextSetBit(0); part >= 0; part = numbers.nextSetBit(part + 1)) {
      for (int child = part << below; child < (part + 1) << below; child++) {
        if (!sums.get(at).equals(others.get(at))) {
          differing.set(child);
        }
        at++;
      }
    }
    return new SliceParts(bits + below, differing);
  }
}
