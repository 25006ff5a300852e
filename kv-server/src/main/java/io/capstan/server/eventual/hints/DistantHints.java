package io.capstan.server.eventual.hints;

/** An observer of the hints for nodes and regions outside this node's region. Must not block. */
public interface DistantHints {
  DistantHints NONE = new DistantHints() {};

  default boolean isDistant(String target) {
    return false;
  }

  /** Records that a distant target has missed a write. */
  default void missed(String target) {}

  /** Records that a hint for a distant target will never be delivered. */
  default void dropped(String target) {}
}
