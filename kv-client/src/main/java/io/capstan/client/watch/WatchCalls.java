package io.capstan.client.watch;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.FreshViews;
import io.capstan.client.routing.Locality;
import io.capstan.client.session.HeldToken;
import io.capstan.client.transport.AdminCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.Node;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Sends and coalesces the requests of all watches of one client. Thread-safe. */
public final class WatchCalls {
  private final AdminCalls nodes;
  private final FreshViews fresh;
  private final WatchPolls polls;
  private final Locality locality;
  private volatile boolean closed;

  public WatchCalls(
      AdminCalls nodes, FreshViews fresh, HeldToken defaultSession, Locality locality) {
    this.locality = locality;
    this.nodes = nodes;
    this.fresh = fresh;
    this.polls = new WatchPolls(defaultSession, fresh.ticker(), fresh.timeouts());
  }

  /** Reads a page of a node's merge feed. */
  CompletableFuture<ReadMergesResponse> merges(
      Node node, ReadMergesRequest request, Duration limit) {
    if (closed) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.CLIENT_CLOSED, "the client is closed"));
    }
    return nodes.merges(node.getAddress(), request, limit.plusMillis(request.getWaitMillis()));
  }

  Locality locality() {
    return locality;
  }

  public void close() {
    closed = true;
  }

  CompletionStage<ClusterView> freshView(Duration limit) {
    return fresh.within(limit);
  }

  /** Returns timers that outlive the client, so that a paused watch notices that it was closed. */
  public Timers timers() {
    return fresh.timeouts();
  }

  Ticker ticker() {
    return fresh.ticker();
  }

  public WatchPolls polls() {
    return polls;
  }
}
