package io.capstan.jepsen.cluster;

import java.util.List;

/** A node that is started from a {@link NodePlan}. As thread-safe as any {@link Node}. */
public interface ServerProcess extends Node {
  NodePlan plan();

  @Override
  default String id() {
    return plan().id();
  }

  /** Returns the {@code host:port} that clients and peers connect to. */
  default String address() {
    return plan().address();
  }

  /** Sends SIGKILL if the node is running, without waiting for it to exit. */
  void killAtOnce();

  /**
   * Kills the node permanently, without waiting. Concurrent and later starts must be rejected,
   * unless the node is removed from its runtime anyway.
   */
  default void retire() {
    killAtOnce();
  }

  @Override
  default void kill() {
    killAtOnce();
    awaitEnd();
  }

  /** Sends SIGTERM, waits for the node to exit, and returns its exit code. */
  int stop();

  /**
   * Waits up to 30 seconds for the node to exit, and returns its exit code.
   *
   * @throws IllegalStateException on timeout
   */
  int awaitEnd();

  /** Returns the node's complete console output, across restarts. */
  String console();

  @Override
  default String tail(int lines) {
    List<String> all = console().lines().toList();
    return String.join("\n", all.subList(Math.max(0, all.size() - lines), all.size()));
  }
}
