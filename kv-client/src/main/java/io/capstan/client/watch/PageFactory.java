package io.capstan.client.watch;

import io.capstan.v1.Change;
import io.capstan.v1.WatchPosition;
import java.util.List;

/** The constructor of the pages that a subscriber receives. */
public interface PageFactory<T> {
  /** Returns a page of one shard, or of none in particular if {@code shard} is -1. */
  T page(int shard, List<Change> changes, WatchPosition next);
}
