package io.capstan.server.core.quorum;

import io.capstan.v1.Quorum;

/** Quorum size calculations. */
public final class Quorums {
  private Quorums() {}

  /** Returns the size of the request's quorum, else the keyspace's default, else a majority. */
  public static int needed(Quorum requested, Quorum keyspaceDefault, int replicas) {
    Quorum effective = requested == Quorum.QUORUM_UNSPECIFIED ? keyspaceDefault : requested;
    return switch (effective) {
      case QUORUM_ONE -> 1;
      case QUORUM_ALL -> replicas;
      default -> majority(replicas);
    };
  }

  /** Returns the size of a majority. Any two majorities intersect. */
  public static int majority(int replicas) {
    return replicas / 2 + 1;
  }

  /** Returns N - W + 1, the smallest read quorum that intersects every write quorum. */
  public static int overlapping(int replicas, int minWrite) {
    return replicas - minWrite + 1;
  }
}
