package io.capstan.client;

import java.util.List;

/**
 * The result of an atomic batch.
 *
 * @param applied false if a compare-and-set failed; nothing was written, and {@code results} ends
 *     with that write
 * @param results the results in the order of the writes
 */
public record BatchOutcome(boolean applied, List<WriteResult> results) {
  public BatchOutcome {
    results = List.copyOf(results);
  }
}
