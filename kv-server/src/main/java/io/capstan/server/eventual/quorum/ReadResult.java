package io.capstan.server.eventual.quorum;

import io.capstan.server.core.Row;
import java.util.Optional;
import java.util.Set;

/**
 * The result of a successful quorum read.
 *
 * @param row the merged row, which may be a tombstone or expired; empty if no responding replica
 *     has one
 * @param answered the replicas whose responses were used
 * @param holders those of them that are known to have the row or a later one
 * @param settled whether a majority of all replicas has the row, so that every later majority read
 *     finds it
 */
public record ReadResult(
    Optional<Row> row, Set<String> answered, Set<String> holders, boolean settled) {
  public ReadResult withSettled(boolean isSettled) {
    return new ReadResult(row, answered, holders, isSettled);
  }
}
