package io.capstan.jepsen.checker.model;

import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Map;

/**
 * An interpretation of operations as steps on independent keys. Implementations are immutable and
 * have no side effects.
 *
 * @param <T> the type of a step on one key
 */
public interface Spec<T> {
  /**
   * Returns the steps of an operation that did not fail, by key.
   *
   * @return an empty map if the operation neither observes nor changes anything, such as a read
   *     without a response
   * @throws IllegalArgumentException if the operation is unknown to this spec
   */
  Map<String, T> steps(Operation operation);

  /**
   * Returns a model optimized for a key that receives only the given steps, each at most as often
   * as it is listed.
   */
  Model<?, T> model(List<T> steps);

  /** Returns an unoptimized model, as a reference for tests. */
  Model<?, T> naive();
}
