package io.capstan.server.coordinator.gateway;

import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import java.util.concurrent.CompletionStage;

/** Access to the merge feeds of the cluster's members, including this node. Never blocks. */
@FunctionalInterface
public interface MergeReads {
  /** Reads a page of a member's feed, without authorizing the watcher. */
  CompletionStage<ReadMergesResponse> read(String node, ReadMergesRequest request);
}
