package io.capstan.jepsen.demo;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The network state, and side of the partition, in which requests are made. Each is a column of the
 * summary table.
 */
enum Stage {
  TOGETHER(1, "together", 3, "before"),
  CUT_OFF(2, "cut off", 1, "minority"),
  OTHERS(2, "the others", 2, "majority"),
  HEALED(3, "healed", 3, "after");

  private final int act;
  private final String column;
  private final int replicas;
  private final String value;

  Stage(int act, String column, int replicas, String value) {
    this.act = act;
    this.column = column;
    this.replicas = replicas;
    this.value = value;
  }

  int act() {
    return act;
  }

  String column() {
    return column;
  }

  /** Returns the value that puts write in this stage. */
  String value() {
    return value;
  }

  /** Returns true if enough of the three replicas are reachable to serve the request. */
  boolean serves(DemoRequest request) {
    return replicas >= request.needs();
  }

  /**
   * Returns the values that a read may return in this stage, where empty means no row. After the
   * partition heals, all replicas are equal.
   */
  Set<Optional<String>> mayShow(DemoRequest request) {
    Set<Optional<String>> values = new HashSet<>(Set.of(Optional.of(newest(request))));
    if (request.mayLag() && this != HEALED) {
      values.addAll(Set.of(Optional.of(TOGETHER.value), Optional.empty()));
    }
    return values;
  }

  private String newest(DemoRequest request) {
    return switch (this) {
      case TOGETHER -> TOGETHER.value;
      case CUT_OFF -> request.isStrong() ? TOGETHER.value : CUT_OFF.value;
      case OTHERS, HEALED -> OTHERS.value; // the majority wrote last
    };
  }
}
