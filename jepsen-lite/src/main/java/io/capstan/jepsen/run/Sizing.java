package io.capstan.jepsen.run;

import io.capstan.jepsen.nemesis.Faults;
import java.util.List;

/**
 * The default cluster size and client count of a run, chosen so that the nodes and the clients can
 * share a machine with the given number of CPUs.
 */
public record Sizing(int cpus) {
  /** The number of nodes on a machine with enough CPUs. */
  public static final int NODES_MAX = 5;

  /** The number of clients per lane on a machine with enough CPUs. */
  public static final int PROCESSES_MAX = 20;

  private static final int NODES_MIN = 3;

  /** Nodes are expensive: each is a JVM that JIT-compiles the same code and stores every row. */
  private static final int CPUS_FOR_ALL_NODES = 4;

  /**
   * With many more clients, requests queue for longer than one attempt may take. The retries, new
   * connections and new sessions that follow then keep the cluster overloaded.
   */
  private static final int CLIENTS_PER_CPU = 24;

  /** Clients are added in whole groups, because the clients of a group share their keys. */
  private static final int GROUP = 5;

  /**
   * Returns the cluster size that suits the CPUs, or more if one of the faults needs more nodes.
   */
  public int nodes(List<String> faults) {
    int fitting = cpus >= CPUS_FOR_ALL_NODES ? NODES_MAX : NODES_MIN;
    return faults.stream().mapToInt(Faults::leastNodes).reduce(fitting, Math::max);
  }

  /** Returns the number of clients per lane, enough to colocate at least one with every node. */
  public int processes(int lanes, int nodes) {
    int affordable = CLIENTS_PER_CPU * cpus / Math.max(1, lanes) / GROUP;
    int needed = (nodes + GROUP - 1) / GROUP;
    return Math.min(PROCESSES_MAX, GROUP * Math.max(affordable, needed));
  }
}
