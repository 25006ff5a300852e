package io.capstan.sim;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;

/** The mechanisms that a run exercised, and the faults that were active at the time. */
final class Coverage {
  private final Supplier<Set<Fault>> faults;
  private final Set<Cell> cells = new HashSet<>();

  /** A mechanism that ran while a fault was active, whether or not the fault triggered it. */
  record Cell(Fault fault, Mechanism mechanism) {}

  /** Creates an empty record. {@code faults} supplies the currently active faults. */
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
