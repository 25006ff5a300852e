package io.capstan.history;

import io.capstan.ring.SliceRanges;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import java.util.concurrent.CompletionStage;

/**
 * One reader's access to a keyspace's changes. A {@link ChangeDispatcher} sends a shared request
 * through the source of any of its readers. Equal sources must have the same permissions. No method
 * may block.
 */
@FunctionalInterface
public interface ChangeSource {
  /** Sends a request, whose keys and slices can be wider than the reader's own. */
  CompletionStage<ChangesResult> send(ReadChanges request);

  /**
   * Returns the slices of the shard that has a slice, or none if they are unknown. An outdated
   * result only costs requests.
   */
  default SliceRange slicesOfShard(int slice) {
    return SliceRanges.NONE;
  }

  /**
   * Throws unless the reader may still read. It is called before each page, and once per second
   * while the reader is parked. Readers with different credentials can share a scope only if they
   * implement it.
   */
  default void authorize() {}
}
