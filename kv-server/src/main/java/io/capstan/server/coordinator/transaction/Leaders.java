package io.capstan.server.coordinator.transaction;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.RoundTrips;
import java.util.function.IntFunction;

/**
 * This node's knowledge of the shards' leaders, which only avoids futile work.
 *
 * @param known returns a shard's leader according to the local replica, or an empty string
 */
public record Leaders(String self, IntFunction<String> known, RoundTrips roundTrips) {
  /** Creates an instance for a cluster in which all leaders are nearby. */
  public Leaders(String self, IntFunction<String> known) {
    this(self, known, new RoundTrips());
  }

  public boolean isLeading(int shard) {
    return known.apply(shard).equals(self);
  }

  /** Throws NOT_LEADER unless this node appears to lead the shard. */
  public void requireLeading(int shard) {
    if (!isLeading(shard)) {
      throw CapstanException.of(
              Failure.NOT_LEADER, "node %s does not lead shard %d".formatted(self, shard))
          .withTryNode(known.apply(shard));
    }
  }
}
