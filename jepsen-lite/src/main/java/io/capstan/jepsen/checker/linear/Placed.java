package io.capstan.jepsen.checker.linear;

import java.util.List;

/** The bitsets of the calls that a search has linearized so far. Not thread-safe. */
final class Placed {
  private final Configurations visited;

  /** One bit per required call. */
  private final long[] required;

  /** One bit per optional call. */
  private final long[] optional;

  /** The bit index of each call, complemented for optional calls. */
  private final int[] bitOf;

  private final long[] hashOf;
  private long hash;

  Placed(List<? extends Call<?>> calls, Budget budget) {
    bitOf = new int[calls.size()];
    hashOf = new long[calls.size()];
    int requiredCount = 0;
    int optionalCount = 0;
    for (int call = 0; call < calls.size(); call++) {
      boolean isRequired = calls.get(call).required();
      bitOf[call] = isRequired ? requiredCount++ : ~optionalCount++;
      hashOf[call] = isRequired ? Configurations.mix(call) : 0;
    }
    required = new long[(requiredCount + 63) / 64];
    optional = new long[(optionalCount + 63) / 64];
    visited = new Configurations(budget, optional.length);
  }

  /** Toggles whether a call is linearized. */
  void flip(int call) {
    int bit = bitOf[call];
    if (bit >= 0) {
      required[bit >> 6] ^= 1L << bit;
    } else {
      optional[~bit >> 6] ^= 1L << ~bit;
    }
    hash ^= hashOf[call];
  }

  /** Records the configuration. Returns false if a visited one subsumes it or memory runs out. */
  boolean isNew(int state) {
    return visited.add(hash, state, required, optional);
  }
}
