package io.capstan.server.eventual.slice;

import io.capstan.runtime.Timers;
import io.capstan.server.eventual.feed.MergeFeeds;
import io.capstan.server.eventual.replica.ConflictPages;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.SliceDigest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The queries that read this node's EVENTUAL replicas alone, without a quorum. Thread-safe. */
public final class EventualInspection {
  private final MergeFeeds feeds;
  private final ConflictPages conflicts;
  private final SliceDigests digests;
  private final Timers timers;

  public EventualInspection(
      MergeFeeds feeds, ConflictPages conflicts, SliceDigests digests, Timers timers) {
    this.feeds = feeds;
    this.conflicts = conflicts;
    this.digests = digests;
    this.timers = timers;
  }

  /** Returns a page of a keyspace's change feed, long-polling if it has no changes. */
  public CompletionStage<ReadMergesResponse> merges(int incarnation, ReadMergesRequest request) {
    return feeds.read(incarnation, request, timers);
  }

  /** Returns a page of a keyspace's conflict journal. */
  public ListConflictsResponse conflicts(int incarnation, ListConflictsRequest request) {
    return conflicts.page(incarnation, request);
  }

  /** Computes a digest of each slice that this node holds, over all EVENTUAL keyspaces. */
  public CompletionStage<List<SliceDigest>> digest() {
    return digests.take();
  }
}
