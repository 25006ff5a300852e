package io.capstan.jepsen.run;

import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.store.Target;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** A collector of the node exits that the harness did not cause. Not thread-safe. */
final class ExitWatch {
  /** Faults whose victim may exit by design, because it cannot use its disk. */
  private static final Set<String> FATAL = Set.of("disk-full", "fsync-fails");

  private final Target target;
  private final List<String> exits = new ArrayList<>();

  /** Includes the nodes that a fault has replaced with another process. */
  private final Set<Node> known = new LinkedHashSet<>();

  private boolean allHealed = true;

  ExitWatch(Target target) {
    this.target = target;
  }

  void beforeFault() {
    collect("while no fault was active", Set.of());
  }

  void afterFault(Injection fault) {
    allHealed &= fault.healedNanos().isPresent();
    collect("during " + fault.fault(), FATAL.contains(fault.fault()) ? fault.nodes() : Set.of());
  }

  /**
   * Returns a description of each exit. Call at the end of the run, before the nodes are killed.
   */
  List<String> finish() {
    beforeFault();
    if (exits.isEmpty() && allHealed) { // Containers report no exits, but stay down.
      target.nodes().stream()
          .filter(node -> !node.isAlive())
          .forEach(node -> exits.add(node.id() + " was not running at the end"));
    }
    return List.copyOf(exits);
  }

  private void collect(String when, Set<String> excused) {
    known.addAll(target.nodes());
    known.addAll(target.spares());
    for (Node node : known) {
      for (int code : node.takeUnexpectedExits()) {
        if (!excused.contains(node.id())) {
          exits.add("%s exited with code %d %s".formatted(node.id(), code, when));
        }
      }
    }
  }
}
