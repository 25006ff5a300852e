package io.capstan.client.shell.plan;

/**
 * The number of nodes required for a given load.
 *
 * @param nodes the maximum of the other three components
 * @param forLoad nodes required to stay within the target utilization
 * @param forLoss nodes required to carry the full load with one node down
 * @param replicas nodes required to place each replica on a separate node
 */
record Capacity(long nodes, long forLoad, long forLoss, int replicas) {
  /** Computes the node count for rates in requests/s and a utilization {@code use} in (0, 1]. */
  static Capacity of(double rate, double nodeRate, double use, int replicas) {
    long forLoad = (long) Math.ceil(rate / (nodeRate * use));
    long forLoss = (long) Math.ceil(rate / nodeRate) + 1;
    return new Capacity(Math.max(Math.max(forLoad, forLoss), replicas), forLoad, forLoss, replicas);
  }

  /** Returns the mean number of requests in flight, by Little's law. */
  static double inFlight(double rate, double meanMillis) {
    return rate * meanMillis / 1000;
  }
}
