package io.capstan.session;

import io.capstan.version.Stamp;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The shortening of a token, which replaces exact floors with upper bounds and never lowers one.
 */
public final class TokenCompaction {
  /** The size of a token that has only the cluster incarnation and both upper bounds. */
  public static final int BYTES_MIN = 74;

  private TokenCompaction() {}

  /**
   * Returns a token of at most {@code bytesMax} bytes. The oldest keys are evicted first, which
   * affects only their keyspaces.
   *
   * @param bytesMax at least {@link #BYTES_MIN}
   */
  public static SessionToken fit(SessionToken token, int bytesMax) {
    if (fits(token, bytesMax)) {
      return token;
    }
    SessionToken rest = token.withoutUnsettled();
    Map<Integer, UnsettledFloors> floors = token.unsettled();
    List<Stamp> oldestFirst = token.stamps().values().stream().sorted().toList();
    for (Stamp cutoff : oldestFirst) {
      floors.replaceAll((keyspace, rows) -> evictThrough(rows, cutoff));
      SessionToken shorter = rest.withUnsettled(floors);
      if (fits(shorter, bytesMax)) {
        return shorter;
      }
    }
    // An evicted stamp requires all replicas, which covers every mark.
    SessionToken keyless =
        token.latestStamp().map(token::withEvicted).orElse(token).withMarks(Marks.NONE);
    return fits(keyless, bytesMax) ? keyless : keyless.withUnknownFloors();
  }

  private static boolean fits(SessionToken token, int bytesMax) {
    return token.toBytes().length <= bytesMax;
  }

  private static UnsettledFloors evictThrough(UnsettledFloors rows, Stamp cutoff) {
    Map<Long, Stamp> kept = new HashMap<>(rows.exact());
    // Listed stamps are above the token's evicted one, so the cutoff is too.
    return kept.values().removeIf(stamp -> stamp.compareTo(cutoff) <= 0)
        ? new UnsettledFloors(kept, Optional.of(cutoff))
        : rows;
  }
}
