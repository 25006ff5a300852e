package io.capstan.server.cluster.admin;

import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.Node;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** The status queries that the front ends delegate to the local node. */
public interface LocalNode {
  /** Returns the shard's leader, or an empty string if unknown or the shard is not local. */
  String leader(int shard);

  GetNodeStatusResponse status(GetNodeStatusRequest request);

  /** Adds the keyspaces' rows and logical bytes to a status that has their disk space. */
  CompletionStage<GetNodeStatusResponse> withSizes(
      GetNodeStatusRequest request, GetNodeStatusResponse status);

  /** Returns a page of the sums of this node's rows in a keyspace, by group of keys. */
  CompletionStage<MeasureUsageResponse> usage(MeasureUsageRequest request);

  /** Returns a stage that completes when the node is ready, or after a short timeout. */
  CompletionStage<Void> awaitReady();

  /** Calls the other members, and returns those that do not answer in a short time. */
  CompletionStage<List<String>> unreachablePeers();

  /** Tests the links to the other members, and then reads the status on a worker. */
  default CompletionStage<GetNodeStatusResponse> probe(
      GetNodeStatusRequest request, Executor workers) {
    return unreachablePeers()
        .thenApplyAsync(
            silent -> status(request).toBuilder().addAllUnreachable(silent).build(), workers);
  }

  /** Returns the member with the latest addresses known to this node. */
  default Node located(Node member) {
    return member;
  }
}
