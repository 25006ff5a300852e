package io.capstan.sim;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;

/** Notes which mechanisms were at work in a run, and under which faults. */
final class Coverage {
  private final Supplier<Set<Fault>> faults;
  private final Set<Cell> cells = new HashSet<>();

  /** A mechanism that was at work while there was this fault, its own cause or not. */
  record Cell(Fault fault, Mechanism mechanism) {}

  /**
   * Has noted nothing yet.
   *
   * @param faults those that there are now
   */
  Coverage(Supplier<Set<Fault>> faults) {
    this.faults = faults;
  }

  void saw(Mechanism mechanism) {
    for (Fault fault : faults.get()) {
      cells.add(new Cell(fault, mechanism));
    }
  }

  Set<Cell> cells() {
    return Set.copyOf(cells);
  }
}
