package io.capstan.server.replication.rows;

import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.replication.LogPosition;
import java.util.List;

/**
 * The result of applying one entry of a shard's log.
 *
 * @param outcomes one outcome per command, in order; for an opened session, the outcome's number is
 *     the session id
 * @param position the entry's position
 */
public record ShardApplied(List<WriteOutcome> outcomes, LogPosition position) {
  public ShardApplied {
    outcomes = List.copyOf(outcomes);
  }
}
