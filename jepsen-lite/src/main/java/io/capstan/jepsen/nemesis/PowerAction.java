package io.capstan.jepsen.nemesis;

import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/** A fault that switches off the power of nodes, and later starts them again. Not thread-safe. */
final class PowerAction implements Action {
  private final NodeAction kill;
  private final Supplier<List<String>> powerOff;
  private List<String> torn = List.of();

  /**
   * Creates the fault.
   *
   * @param kill observes and restarts the nodes
   * @param powerOff switches off their power, and describes the torn writes
   */
  PowerAction(NodeAction kill, Supplier<List<String>> powerOff) {
    this.kill = kill;
    this.powerOff = powerOff;
  }

  @Override
  public String what() {
    return kill.what();
  }

  @Override
  public Set<String> nodes() {
    return kill.nodes();
  }

  @Override
  public void inject() {
    torn = powerOff.get();
    kill.inject();
  }

  @Override
  public OptionalLong activeSince() {
    return kill.activeSince();
  }

  @Override
  public void end() {
    kill.end();
  }

  @Override
  public OptionalLong healedSince() {
    return kill.healedSince();
  }

  @Override
  public String evidence() {
    return "the file systems were shut down; "
        + (torn.isEmpty() ? "no log had an unsynced tail" : String.join(", ", torn));
  }
}
