package io.capstan.jepsen.run;

import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A check that each lane has served enough requests while faults were in effect. On a slow machine,
 * the last fault must be extended until the check passes, or the run would be inconclusive. Not
 * thread-safe.
 */
final class ServedUnderFaults implements BooleanSupplier {
  private final List<Load> loads;
  private final int servedMin;

  /** The requests that each lane served during earlier faults. */
  private final long[] earlier;

  /** Each lane's served count when the current fault was first observed to take effect. */
  private final long[] before;

  private boolean faultActive;

  ServedUnderFaults(List<Load> loads, int servedMin) {
    this.loads = List.copyOf(loads);
    this.servedMin = servedMin;
    this.earlier = new long[loads.size()];
    this.before = new long[loads.size()];
  }

  /** Returns true if every lane has served enough. Polled while a fault is in effect. */
  @Override
  public boolean getAsBoolean() {
    boolean all = true;
    for (int i = 0; i < earlier.length; i++) {
      long served = loads.get(i).served();
      before[i] = faultActive ? before[i] : served;
      all &= earlier[i] + served - before[i] >= servedMin;
    }
    faultActive = true;
    return all;
  }

  /** Returns the fewest requests that any lane served during the faults that have ended. */
  long fewestServed() {
    return Arrays.stream(earlier).min().orElse(servedMin);
  }

  /** Records the end of the current fault. */
  void faultEnded() {
    for (int i = 0; faultActive && i < earlier.length; i++) {
      earlier[i] += loads.get(i).served() - before[i];
    }
    faultActive = false;
  }
}
