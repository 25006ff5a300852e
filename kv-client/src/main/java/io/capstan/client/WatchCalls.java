package io.capstan.client;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.transport.AdminCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.Node;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * The requests that all watches of one client make.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class WatchCalls {
  /** Half of what a node takes from one client by default: the rest is for all other requests. */
  static final int WAITING_MAX = 2_048;

  private static final long PAUSE_MILLIS = 500;

  private final AdminCalls nodes;
  private final FreshViews fresh;
  private final AtomicInteger waiting = new AtomicInteger();
  private final Map<Asked, CompletableFuture<ChangesResult>> underWay = new ConcurrentHashMap<>();

  private volatile boolean closed;

  private record Asked(OperationHeader header, ReadChanges request) {}

  WatchCalls(AdminCalls nodes, FreshViews fresh) {
    this.nodes = nodes;
    this.fresh = fresh;
  }

  /** Reads a page of what a node has merged. */
  CompletableFuture<ReadMergesResponse> merges(
      Node node, ReadMergesRequest request, Duration limit) {
    if (closed) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.CLIENT_CLOSED, "the client is closed"));
    }
    return nodes.merges(node.getAddress(), request, limit.plusMillis(request.getWaitMillis()));
  }

  void close() {
    closed = true;
  }

  CompletionStage<ClusterView> freshView(Duration limit) {
    return fresh.within(limit);
  }

  /**
   * Reads a page of changes. Equal requests share one.
   *
   * @param header says which keyspace, and at which level
   */
  CompletionStage<ChangesResult> changes(
      OperationHeader header,
      ReadChanges request,
      Function<ReadChanges, CompletionStage<ChangesResult>> send) {
    if (!request.hasFrom() || request.getWaitMillis() == 0) {
      return send.apply(request); // its answer depends on when it is asked
    }
    Asked asked = new Asked(header, request);
    CompletableFuture<ChangesResult> page = new CompletableFuture<>();
    CompletableFuture<ChangesResult> earlier = underWay.putIfAbsent(asked, page);
    if (earlier != null) {
      return earlier.minimalCompletionStage();
    }
    var unused =
        waitFor(request, send)
            .whenComplete(
                (found, failure) -> {
                  underWay.remove(asked);
                  if (failure == null) {
                    page.complete(found);
                  } else {
                    page.completeExceptionally(failure);
                  }
                });
    return page.minimalCompletionStage();
  }

  /** When too many wait at the nodes already, it waits here. */
  private CompletionStage<ChangesResult> waitFor(
      ReadChanges request, Function<ReadChanges, CompletionStage<ChangesResult>> send) {
    if (waiting.incrementAndGet() <= WAITING_MAX) {
      return send.apply(request).whenComplete((page, failure) -> waiting.decrementAndGet());
    }
    waiting.decrementAndGet();
    return send.apply(request.toBuilder().clearWaitMillis().build())
        .thenCompose(
            page ->
                page.getChangesCount() > 0 || page.getNext().getRevision() <= page.getRevision()
                    ? CompletableFuture.completedFuture(page)
                    : Watch.pause(PAUSE_MILLIS).thenApply(over -> page));
  }
}
