package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.linear.Bounds;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * A request generator paired with the checks for the resulting history. Implementations are
 * stateless.
 */
public interface Workload {
  /** Returns the name used on the command line, such as {@code register}. */
  String name();

  /** Returns a one-line description for {@code --help}. */
  String description();

  /**
   * Returns true if the workload can run on the lane. For example, some need conditional writes.
   */
  boolean suits(Lane lane);

  /**
   * Returns the request stream of one client, which is deterministic for given arguments. When a
   * client's process is retired, the stream continues under a new process.
   *
   * @param client a zero-based number that is unique within the lane; each group of five shares
   *     keys
   * @param nodes the nodes at which the client can be located; it may stay at one or move between
   *     them
   * @param random a generator used only by this client
   */
  Requests requests(int client, List<String> nodes, RandomGenerator random);

  /** Returns the final reads, which are sent to every node after writes have stopped. */
  List<Request> lastReads(List<Request> asked, List<String> nodes);

  /** Checks the history of a lane. */
  Judgement judge(LaneHistory history, Bounds bounds);

  /** An infinite stream of requests for one client. Not thread-safe. */
  @FunctionalInterface
  interface Requests {
    Request next();
  }
}
