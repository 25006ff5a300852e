package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.v1.Change;
import io.capstan.v1.WatchPosition;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The changes of one watch, which come from several shards or nodes. */
interface ChangeFeed {
  /** One shard or node. A read repeats the same changes until their page has been consumed. */
  @FunctionalInterface
  interface Source {
    /**
     * Reads the next changes. A failure other than OVERLOADED ends the watch.
     *
     * @param maxBytes if positive, waits briefly for changes and withholds a larger page; if 0,
     *     returns the changes that the previous read found, at any size
     */
    CompletionStage<Page> read(int maxBytes);
  }

  /**
   * The result of a read.
   *
   * @param withheld whether there are changes that exceed the requested size
   * @param extraBytes the estimated size, per change, of event ids and optional fields
   * @param consume advances the feed and returns the encoded events; pages are consumed one at a
   *     time
   */
  record Page(
      List<Change> changes, boolean withheld, int extraBytes, Supplier<ByteString> consume) {}

  /** Returns the sources that no earlier call has returned. Consuming a page can add one. */
  List<Source> newSources();

  /** Returns the position after the consumed pages. */
  WatchPosition position();

  /** Cancels the reads that are waiting. */
  default void close() {}
}
