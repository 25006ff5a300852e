package io.capstan.jepsen.checker.transaction;

import java.util.List;
import java.util.Locale;

/**
 * An edge of the dependency graph: {@code from} precedes {@code to} in every valid serial order.
 *
 * @param before the value that {@code from} read or wrote
 * @param after the value that {@code to} read or wrote
 * @param timed whether the edge holds only under strict serializability
 */
record Edge(int from, int to, Kind kind, String key, String before, String after, boolean timed) {
  /** The types of dependency. */
  enum Kind {
    WW,
    WR,
    RW,
    REALTIME,
    /** An edge out of a junction, which continues the dependency that entered it. */
    LINK
  }

  /** Returns this dependency, extended along a link. */
  Edge through(Edge link) {
    return new Edge(from, link.to, kind, key, before, link.after, timed);
  }

  Anomaly.Dependency explain(List<Txn> txns) {
    String first = txns.get(from).name();
    String second = txns.get(to).name();
    String reason =
        switch (kind) {
          case WW ->
              "%s wrote %s to key %s before %s wrote %s"
                  .formatted(first, before, key, second, after);
          case WR -> "%s wrote %s to key %s, and %s read it".formatted(first, before, key, second);
          case RW ->
              "%s read %s from key %s, and missed %s's write of %s"
                  .formatted(first, before, key, second, after);
          case REALTIME, LINK -> "%s completed before %s began".formatted(first, second);
        };
    return new Anomaly.Dependency(first, second, kind.name().toLowerCase(Locale.ROOT), reason);
  }
}
