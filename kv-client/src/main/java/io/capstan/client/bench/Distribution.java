package io.capstan.client.bench;

import java.util.function.DoubleToIntFunction;

/** How often each key is chosen. */
public enum Distribution {
  UNIFORM {
    @Override
    DoubleToIntFunction over(int keys) {
      return uniform -> (int) (uniform * keys);
    }
  },

  /** As in YCSB: the n-th most popular key is chosen in proportion to 1 / n^0.99. */
  ZIPFIAN {
    @Override
    DoubleToIntFunction over(int keys) {
      Zipfian ranks = new Zipfian(keys);
      return uniform -> (int) (ranks.rank(uniform) * SCATTER % keys);
    }
  };

  /** A prime above any number of keys: popular keys are no neighbours, and no two ranks collide. */
  private static final long SCATTER = 2_654_435_761L;

  /** Turns a uniform number in [0, 1) into the number of a key. */
  abstract DoubleToIntFunction over(int keys);
}
