package io.capstan.server.strong.apply;

import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.log.LogPosition;
import java.util.List;

/**
 * The result of applying one entry of a shard's log.
 *
 * @param outcomes one per command, in order; for an opened session, its number is the session id
 */
public record ShardApplied(List<WriteOutcome> outcomes, LogPosition position) {
  public ShardApplied {
    outcomes = List.copyOf(outcomes);
  }
}
