package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.linear.Bounds;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/** A {@link WorkloadStore} lane with every guarantee, and the bounds and shape that tests use. */
public final class SimulatedLane {
  public static final Lane LANE =
      new Lane(
          "strong",
          "",
          "",
          EnumSet.allOf(Guarantee.class),
          Optional.of(Duration.ZERO),
          true,
          false,
          false,
          Set.copyOf(Lane.LEVELS));

  public static final Bounds BOUNDS =
      new Bounds(1_000_000, 1 << 22, () -> 0, Duration.ofMinutes(1));

  /** Allows few requests per key, so that a run uses many keys. */
  public static final Shape SHAPE = new Shape(3, 40, 0.5);

  private SimulatedLane() {}
}
