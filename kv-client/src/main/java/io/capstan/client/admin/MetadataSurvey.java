package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.ClusterViews;
import io.capstan.client.routing.FreshViews;
import io.capstan.client.transport.AdminCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.session.ClusterIncarnation;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reads the cluster view of every member, and waits for those that lag. Thread-safe. */
public record MetadataSurvey(
    AdminCalls calls, ClusterViews views, FreshViews freshViews, Ticker ticker, Timers timers) {
  /** The longest wait for one response, and so the delay that an unresponsive member causes. */
  private static final Duration RESPONSE_MAX = Duration.ofSeconds(2);

  /** The longest wait for a member that responds but lags, as a partitioned one does. */
  private static final Duration LAG_MAX = Duration.ofSeconds(3);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /**
   * The result of a survey.
   *
   * @param newest a view with every acknowledged change, unless the metadata leader and another
   *     member were both unreachable
   * @param responses the views of the members that responded, by address; not empty
   */
  record Result(ClusterView newest, Map<String, ClusterView> responses) {
    /** Returns the addresses of the members that responded, the most up to date first. */
    List<String> addresses() {
      return responses.entrySet().stream()
          .sorted(Comparator.comparingLong(response -> -response.getValue().epoch()))
          .map(Map.Entry::getKey)
          .toList();
    }
  }

  /** Surveys the members. Fails with UNAVAILABLE if none responds. */
  CompletableFuture<Result> take(Duration limit) {
    Duration each = Collections.min(List.of(RESPONSE_MAX, limit.dividedBy(4)));
    return freshViews
        .within(limit)
        .thenCompose(known -> ask(known, each))
        .thenCompose(result -> confirm(result, each));
  }

  private CompletableFuture<Result> ask(ClusterView known, Duration limit) {
    Map<String, ClusterView> responses = new ConcurrentHashMap<>();
    return settled(
            known.nodes().stream()
                .map(Node::getAddress)
                .map(address ->
                    calls
                        .cluster(address, limit)
                        .thenAccept(view -> responses.put(address, new ClusterView(view)))))
        .thenApply(done -> {
          responses.values().removeIf(view -> !isSameCluster(known, view));
          if (responses.isEmpty()) {
            throw CapstanException.of(
                Failure.UNAVAILABLE,
                "no member responded at " + known.nodes().stream().map(Node::getAddress).toList());
          }
          return new Result(
              responses.values().stream().reduce(known, (a, b) -> a.epoch() >= b.epoch() ? a : b),
              responses);
        });
  }

  private static boolean isSameCluster(ClusterView one, ClusterView other) {
    return one.clusterId().equals(other.clusterId())
        && !ClusterIncarnation.differ(one.incarnation(), other.incarnation());
  }

  /**
   * Asks the metadata leader if a member is missing, which alone may know a change that it has
   * acknowledged. A failure is ignored, so that applications can start during a partition.
   */
  private CompletableFuture<Result> confirm(Result result, Duration limit) {
    if (result.newest().nodes().stream()
        .map(Node::getAddress)
        .allMatch(result.responses()::containsKey)) {
      return CompletableFuture.completedFuture(result);
    }
    return calls
        .latestCluster(result.addresses().get(0), limit)
        .thenApply(latest -> new Result(new ClusterView(latest), result.responses()))
        .exceptionally(failure -> result);
  }

  /**
   * Waits briefly until the responding members and this client have a current view. Never fails.
   */
  CompletableFuture<Void> propagate(
      Result result, Predicate<ClusterView> isCurrent, Duration limit) {
    Duration wait = Collections.min(List.of(LAG_MAX, limit.dividedBy(2)));
    return settled(
            result.responses().entrySet().stream()
                .filter(response -> !isCurrent.test(response.getValue()))
                .map(lagging -> poll(() -> catchUp(lagging.getKey(), wait), isCurrent, wait)))
        .thenCompose(done -> {
          ClusterView own = views.current();
          return own != null && isCurrent.test(own)
              ? CompletableFuture.allOf()
              : settled(Stream.of(poll(() -> refresh(result), isCurrent, wait)));
        });
  }

  /** Waits briefly until all who respond know every acknowledged change. Never fails. */
  CompletableFuture<Void> spread(Duration limit) {
    return take(limit)
        .thenCompose(
            found -> propagate(found, view -> view.epoch() >= found.newest().epoch(), limit))
        .exceptionally(failure -> null);
  }

  /** Returns a member's own view, after a read through the leader, whose result it adopts. */
  private CompletableFuture<ClusterView> catchUp(String address, Duration limit) {
    return settled(Stream.of(calls.latestCluster(address, limit)))
        .thenCompose(done -> calls.cluster(address, limit))
        .thenApply(ClusterView::new);
  }

  private CompletableFuture<ClusterView> refresh(Result result) {
    views.epochSeen(result.newest().epoch(), result.addresses().get(0));
    return views.refresh();
  }

  private CompletableFuture<Void> poll(
      Supplier<CompletableFuture<ClusterView>> fetch,
      Predicate<ClusterView> isCurrent,
      Duration limit) {
    return timers.failAfter(limit, pollUntil(fetch, isCurrent, ticker.nanos() + limit.toNanos()));
  }

  private CompletableFuture<Void> pollUntil(
      Supplier<CompletableFuture<ClusterView>> fetch,
      Predicate<ClusterView> isCurrent,
      long endNanos) {
    return fetch
        .get()
        .thenCompose(view ->
            isCurrent.test(view) || ticker.nanos() - endNanos >= 0
                ? CompletableFuture.allOf()
                : timers
                    .delay(POLL_INTERVAL)
                    .thenCompose(due -> pollUntil(fetch, isCurrent, endNanos)));
  }

  /** Returns a future that succeeds once all the given ones have succeeded or failed. */
  private static CompletableFuture<Void> settled(Stream<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .exceptionally(failure -> null);
  }
}
