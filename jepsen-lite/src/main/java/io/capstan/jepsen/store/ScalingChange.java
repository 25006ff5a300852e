package io.capstan.jepsen.store;

/** A store's side of one {@link ScalingFault}. Not thread-safe. */
public interface ScalingChange {
  /** Starts the change, and returns once the point at which to interrupt it has been reached. */
  void begin();

  /** Returns a node on which the unfinished change depends. */
  String victim();

  /** Lets the change continue, if {@link #begin} has suspended it. */
  default void resume() {}

  /**
   * Blocks until the cluster reports that the change is complete.
   *
   * @throws IllegalStateException on timeout
   */
  void finish();

  /** Returns a human-readable description of the change and its interruption. */
  String evidence();
}
