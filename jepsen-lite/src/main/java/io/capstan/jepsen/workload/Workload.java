package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.linear.Bounds;
import java.util.List;
import java.util.random.RandomGenerator;

/** A stateless request generator paired with the checks for the resulting history. */
public interface Workload {
  /** Returns the name used on the command line, such as {@code register}. */
  String name();

  /** Returns a one-line description for {@code --help}. */
  String description();

  /** Returns true if the lane supports the workload's operations, such as conditional writes. */
  boolean suits(Lane lane);

  /** Returns the part of this workload that runs on a lane, which is usually all of it. */
  default Workload on(Lane lane) {
    return this;
  }

  /**
   * Returns one client's requests, which are deterministic for given arguments. The stream outlives
   * logical processes: after an indeterminate outcome, the client continues it under a new process
   * number.
   *
   * @param client a zero-based number, unique within the lane; clients 0 to 4 share their keys, as
   *     do 5 to 9, and so on
   * @param nodes the nodes that the client may be colocated with, permanently or in turn
   * @param random a generator used only by this client
   */
  Requests requests(int client, List<String> nodes, RandomGenerator random);

  /** Returns the final reads, which are sent to every node after writes have stopped. */
  List<Request> lastReads(List<Request> sent, List<String> nodes);

  Judgement judge(LaneHistory history, Bounds bounds);

  /** An infinite stream of requests for one client. Not thread-safe. */
  @FunctionalInterface
  interface Requests {
    Request next();
  }
}
