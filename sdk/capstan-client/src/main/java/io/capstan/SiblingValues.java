package io.capstan;

import java.util.List;

/**
 * The siblings of a key, with the causal context needed to replace them.
 *
 * @param values the values, newest first; empty if the key does not exist
 * @param seen the context for a write that replaces these values
 * @param <V> the type of values
 */
public record SiblingValues<V>(List<V> values, Seen seen) {
  /** Creates a result with an unmodifiable copy of the values. */
  public SiblingValues {
    values = List.copyOf(values);
  }
}
