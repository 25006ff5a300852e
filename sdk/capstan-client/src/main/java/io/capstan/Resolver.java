package io.capstan;

import java.util.List;

/** Makes one value of several whose writers did not know of each other. */
@FunctionalInterface
public interface Resolver<V> {
  /**
   * The value that says what all of them say.
   *
   * @param siblings two or more, the latest first
   */
  V resolve(List<V> siblings);
}
