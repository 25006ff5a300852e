package io.capstan.client.watch;

import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** A keyspace as its watches see it, with the deadline of each of their requests. */
public record WatchedKeyspace(String name, Duration deadline, Requests requests, WatchCalls calls) {
  CompletionStage<ClusterView> view() {
    return requests.viewWith(name, deadline.toNanos());
  }

  /** Returns the latest view. Requires that the client has fetched one. */
  ClusterView cachedView() {
    return Objects.requireNonNull(requests.cachedView());
  }
}
