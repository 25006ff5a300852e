package io.capstan.ring;

import java.util.Objects;

/**
 * The mapping of slices to shards. Each shard is a contiguous range of slices, and the sizes of the
 * ranges differ by at most one.
 */
public final class Shards {
  private Shards() {}

  /**
   * Returns the shard that holds a key.
   *
   * @param shards the number of shards, from 1 to {@link Token#SLICES}
   */
  public static int shardOf(byte[] key, int shards) {
    return shardOfSlice(Token.sliceOf(key), shards);
  }

  /** Returns the shard that holds a slice, from 0 to {@code shards} - 1. */
  public static int shardOfSlice(int slice, int shards) {
    checkShards(shards);
    return Objects.checkIndex(slice, Token.SLICES) * shards / Token.SLICES;
  }

  /** Returns the first slice of a shard. */
  public static int firstSlice(int shard, int shards) {
    checkShards(shards);
    return start(Objects.checkIndex(shard, shards), shards);
  }

  /** Returns the number of slices in a shard. */
  public static int sliceCount(int shard, int shards) {
    return start(shard + 1, shards) - firstSlice(shard, shards);
  }

  static void checkShards(int shards) {
    if (shards < 1 || shards > Token.SLICES) {
      throw new IllegalArgumentException(shards + " shards, not 1 to " + Token.SLICES);
    }
  }

  /** Returns the lowest slice that {@link #shardOfSlice} maps to the shard, by rounding up. */
  private static int start(int shard, int shards) {
    return (shard * Token.SLICES + shards - 1) / shards;
  }
}
