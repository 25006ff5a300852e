package io.capstan.server.scheduling;

/** The sizes of a node's thread pools, derived from the CPUs that it may use. */
public record ThreadCounts(int cpus) {
  /** Returns the counts for the JVM's CPUs, which reflect a container's limit. */
  public static ThreadCounts ofThisMachine() {
    return new ThreadCounts(Runtime.getRuntime().availableProcessors());
  }

  /** Returns the threads that execute requests. */
  public int workers() {
    return Math.max(2, cpus);
  }

  /** Returns the threads that read pages of EVENTUAL rows, and may wait for the disk. */
  public int readers() {
    return within(4, 2 * cpus, 64);
  }

  /** Returns the threads that write EVENTUAL rows. */
  public int writers() {
    return within(1, cpus / 2, 8);
  }

  /** Returns the threads that prefetch rows, and mostly wait for the disk. */
  public int fetchers() {
    return within(8, 2 * cpus, 64);
  }

  /** Returns how many background jobs of one kind, such as digests, run at once. */
  public int background() {
    return within(1, cpus / 4, 4);
  }

  /** Returns the number of concurrent RocksDB compactions. */
  public int compactions() {
    return within(1, cpus / 2, 8);
  }

  /** Returns the event loops of the data port, which serves clients and other nodes. */
  public int serverLoops() {
    return within(2, cpus / 2, 16);
  }

  /** Returns the event loops for calls to other nodes. */
  public int peerLoops() {
    return within(1, cpus / 4, 4);
  }

  /** Returns the event loops of the admin port, and also those of the etcd port. */
  public int gatewayLoops() {
    return within(1, cpus / 2, 8);
  }

  /** Returns 2 if inbound Raft connections have an event loop of their own, and otherwise 1. */
  public int raftLoops() {
    return within(1, cpus / 2, 2);
  }

  private static int within(int min, int wanted, int max) {
    return Math.max(min, Math.min(wanted, max));
  }
}
