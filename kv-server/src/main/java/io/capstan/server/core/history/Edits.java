package io.capstan.server.core.history;

/** Consecutive changes of the next revision. */
sealed interface Edits permits Edit, Edits.Bulk {
  /**
   * Deletions that are too many to hold on the heap.
   *
   * @param deletions a lazy sequence that starts with the {@code count} deletions
   */
  record Bulk(int count, Iterable<Edit> deletions) implements Edits {}
}
