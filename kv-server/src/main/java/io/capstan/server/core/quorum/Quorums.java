package io.capstan.server.core.quorum;

/** Quorum size calculations. */
public final class Quorums {
  private Quorums() {}

  /** Returns the size of a majority. Any two majorities intersect. */
  public static int majority(int replicas) {
    return replicas / 2 + 1;
  }

  /** Returns N - W + 1, the smallest read quorum that intersects every write quorum. */
  public static int overlapping(int replicas, int minWrite) {
    return replicas - minWrite + 1;
  }
}
