package io.capstan.server.core.quorum;

import io.capstan.v1.Quorum;
import java.util.Collection;
import java.util.TreeSet;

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

  /** Describes a quorum, for example {@code 2 of the replicas [n1, n2, n3]}. */
  static String describe(int needed, Collection<String> replicas) {
    String count = needed == replicas.size() ? "all" : Integer.toString(needed);
    return count + " of the replicas " + new TreeSet<>(replicas);
  }

  /** Returns N - W + 1, the smallest read quorum that intersects every write quorum. */
  public static int overlapping(int replicas, int minWrite) {
    return replicas - minWrite + 1;
  }
}
