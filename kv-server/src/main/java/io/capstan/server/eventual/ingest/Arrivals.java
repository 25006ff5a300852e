package io.capstan.server.eventual.ingest;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import java.time.Duration;

/** The placement facts on which the copying of slices depends. Must be thread-safe. */
public interface Arrivals {
  /** The {@link #id} of a slice whose writes go straight to its rows. */
  long NONE = 0;

  /**
   * Identifies the reason why this node lacks a slice. The result is positive during a move or a
   * rebuild, and differs for the next one. It is negative if the node does not hold the slice: a
   * write then suggests a move of which the node has yet to learn. Called for every write.
   */
  long id(int slice);

  boolean isDropped(int keyspaceIncarnation);

  /** Returns the slice's GC horizon in the cluster's metadata. */
  long purgedMillis(KeyspaceSlice slice);

  /** Returns a keyspace's sync interval, or throws if the keyspace does not exist. */
  Duration syncWithin(int keyspaceIncarnation);
}
