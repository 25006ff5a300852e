package io.capstan.client.bench;

import java.util.function.DoubleToIntFunction;

/** The distribution from which keys are chosen. */
public enum Distribution {
  UNIFORM {
    @Override
    DoubleToIntFunction over(int keys) {
      return uniform -> (int) (uniform * keys);
    }
  },

  /** YCSB's Zipfian distribution: the n-th most popular key has weight 1 / n^0.99. */
  ZIPFIAN {
    @Override
    DoubleToIntFunction over(int keys) {
      Zipfian ranks = new Zipfian(keys);
      return uniform -> (int) (ranks.rank(uniform) * SCATTER % keys);
    }
  };

  /** A prime above any key count, which scatters popular keys without collisions. */
  private static final long SCATTER = 2_654_435_761L;

  /** Returns a function that maps a uniform number in [0, 1) to a key index. */
  abstract DoubleToIntFunction over(int keys);
}
