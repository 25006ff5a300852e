package io.capstan.jepsen.cluster;

import java.util.List;

/**
 * A member of the system under test, which can be restarted after it exits. Thread-safe, but a
 * caller of {@link #start} must know that the node is not running.
 */
public interface Node {
  /** Returns the node id, such as {@code n1}. */
  String id();

  /** Starts the node without waiting for it to serve requests. */
  void start();

  boolean isAlive();

  /** Returns the codes of the exits since the previous call that no kill or stop caused. */
  default List<Integer> takeUnexpectedExits() {
    return List.of();
  }

  /** Returns true if the operating system reports the process as alive but suspended. */
  boolean isPaused();

  /** Kills the node with SIGKILL, even if it is paused, and waits for it to exit. */
  void kill();

  /** Suspends the node with SIGSTOP or an equivalent. Its connections stay open. */
  void pause();

  void resume();

  /** Returns the last lines of the node's console output. */
  String tail(int lines);
}
