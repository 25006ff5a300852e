package io.capstan;

import java.util.List;

/**
 * A function that merges siblings, the values of concurrent writes to one key.
 *
 * @param <V> the type of values
 */
@FunctionalInterface
public interface Resolver<V> {
  /**
   * Returns the merged value.
   *
   * @param siblings two or more values, newest first
   */
  V resolve(List<V> siblings);
}
