package io.capstan.client.watch;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.util.Stages;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.v1.Change;
import io.capstan.v1.FeedPosition;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Node;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.MergeCursor;
import io.capstan.watch.WatchedReplicas;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * One subscriber's watch of an EVENTUAL keyspace (conflicts.md Q12). It reads the merge feed of
 * every {@linkplain WatchedReplicas watched replica} and delivers a change unless the same or a
 * later version of the key was already delivered. No change is permanently missed as long as each
 * slice has a replica whose feed was read without a gap.
 *
 * <p>Pages are built one at a time. Only the failed nodes and the checked epoch are used outside
 * that.
 */
public final class MergeWatch<T> {

  private final WatchedKeyspace keyspace;
  private final KeyRange keys;
  private final ReadMergesRequest request;
  private final MergeCursor cursor;
  private final PageFactory<T> pages;
  private final Set<String> failedNodes = ConcurrentHashMap.newKeySet();
  private Set<String> checkedFailedNodes = Set.of();
  private WatchedReplicas watched = WatchedReplicas.ALL;
  private volatile long checkedEpoch = -1;

  public MergeWatch(
      WatchedKeyspace keyspace, KeyRange keys, WatchPosition from, PageFactory<T> pages) {
    this.keyspace = keyspace;
    this.keys = keys;
    this.request = request(keyspace, keys, from.getKeyspaceIncarnation());
    this.cursor = new MergeCursor(from);
    this.pages = pages;
  }

  private static ReadMergesRequest request(
      WatchedKeyspace keyspace, KeyRange keys, int incarnation) {
    return ReadMergesRequest.newBuilder()
        .setKeyspace(keyspace.name())
        .setKeyspaceIncarnation(incarnation)
        .setKeys(keys)
        .setKnowsEventualTags(true)
        .build();
  }

  /** Returns the current end of every watched feed. Fails if all replicas of a slice fail. */
  public static CompletionStage<WatchPosition> now(
      WatchedKeyspace keyspace, ClusterView view, KeyRange keys, WatchPosition.Builder position) {
    WatchedReplicas watched = watched(keyspace, view, position.build());
    CompletionStage<WatchPosition> found = ends(keyspace, view, keys, watched, position);
    return watched.equals(WatchedReplicas.ALL)
        ? found
        : found.exceptionallyCompose(
            regionIsDown -> ends(keyspace, view, keys, WatchedReplicas.ALL, position));
  }

  private static WatchedReplicas watched(
      WatchedKeyspace keyspace, ClusterView view, WatchPosition from) {
    return WatchedReplicas.of(
        keyspace.calls().locality().region(), view.toProto().getRegionsList(), from);
  }

  private static CompletionStage<WatchPosition> ends(
      WatchedKeyspace keyspace,
      ClusterView view,
      KeyRange keys,
      WatchedReplicas watched,
      WatchPosition.Builder position) {
    // A region that is cut off must not use up the deadline.
    Duration limit = keyspace.deadline().dividedBy(view.regions().size() > 1 ? 2 : 1);
    ReadMergesRequest request = request(keyspace, keys, position.getKeyspaceIncarnation());
    Map<String, FeedPosition> ends = new ConcurrentHashMap<>();
    AtomicReference<CapstanException> reason =
        new AtomicReference<>(CapstanException.of(Failure.UNAVAILABLE, "no replica responded"));
    List<CompletableFuture<Boolean>> asked = new ArrayList<>();
    for (String id : replicas(keyspace, view, keys, watched)) {
      Node node = view.node(id).orElseThrow();
      asked.add(
          keyspace
              .calls()
              .merges(node, request, limit)
              .handle((page, failure) -> {
                if (failure == null) {
                  ends.put(id, page.getNext());
                } else {
                  reason.set(GrpcErrors.fromStatus(failure));
                }
                return true;
              }));
    }
    return Stages.allOf(asked)
        .thenApply(all -> {
          if (!covers(ends.keySet(), keyspace, view, keys)) {
            throw reason.get();
          }
          return position.putAllNodes(ends).build();
        });
  }

  private static List<String> replicas(
      WatchedKeyspace keyspace, ClusterView view, KeyRange keys, WatchedReplicas watched) {
    return view.targetsOf(keyspace.name(), keys).stream()
        .flatMap(target -> watched.among(view.replicasOf(target), view::regionOf).stream())
        .distinct()
        .toList();
  }

  private static boolean covers(
      Set<String> nodes, WatchedKeyspace keyspace, ClusterView view, KeyRange keys) {
    return view.targetsOf(keyspace.name(), keys).stream()
        .allMatch(target -> view.replicasOf(target).stream().anyMatch(nodes::contains));
  }

  /** Returns one source per watched replica. */
  public List<Watch.Source<T>> sources(ClusterView view) {
    watched = watched(keyspace, view, cursor.position());
    requireCovered(view);
    return replicas(keyspace, view, keys, watched).stream()
        .map(id -> source(id, cursor.start(id)))
        .toList();
  }

  private Watch.Source<T> source(String node, FeedPosition from) {
    ReadMergesRequest asked =
        request.toBuilder().setFrom(from).setWaitMillis(Watch.WAIT_MILLIS).build();
    return () -> keyspace.view().thenCompose(view -> read(view, node, asked));
  }

  private CompletionStage<Watch.Arrival<T>> read(
      ClusterView view, String id, ReadMergesRequest asked) {
    Optional<Node> node = view.node(id);
    if (node.isEmpty()) { // the node has left the cluster
      return CompletableFuture.completedFuture(next -> buildPage(view, id, gap()));
    }
    if (view.epoch() > checkedEpoch && failedNodes.contains(id)) {
      // If the watched region is lost, no page arrives to show that its slices have moved.
      return CompletableFuture.completedFuture(next -> {
        requireCovered(view);
        next.accept(source(id, asked.getFrom()));
        return null;
      });
    }
    return keyspace
        .calls()
        .merges(node.get(), asked, keyspace.deadline())
        .exceptionallyCompose(failure -> nodeFailed(id, failure))
        .thenCompose(page ->
            viewOf(page, view)
                .thenApply(latest ->
                    next -> {
                      failedNodes.remove(id);
                      next.accept(source(id, page.getNext()));
                      return buildPage(latest, id, page);
                    }));
  }

  /** Refreshes the view on a newer epoch, the only way a watch-only client learns of moves. */
  private CompletionStage<ClusterView> viewOf(ReadMergesResponse page, ClusterView cached) {
    return page.getEpoch() > cached.epoch()
        ? keyspace.calls().freshView(keyspace.deadline())
        : CompletableFuture.completedFuture(cached);
  }

  /**
   * Marks a node as unresponsive and propagates the failure. After a transient failure, first
   * refreshes the view in case the node's address changed.
   */
  private CompletionStage<ReadMergesResponse> nodeFailed(String node, Throwable failure) {
    failedNodes.add(node);
    CapstanException cause = GrpcErrors.fromStatus(failure);
    if (!cause.failure().mayPass()) {
      return CompletableFuture.failedFuture(cause);
    }
    return keyspace
        .calls()
        .freshView(keyspace.deadline())
        .thenCompose(view -> CompletableFuture.failedFuture(cause));
  }

  private static ReadMergesResponse gap() {
    return ReadMergesResponse.newBuilder().setGap(true).build();
  }

  private T buildPage(ClusterView view, String node, ReadMergesResponse page) {
    cursor.advance(node, page);
    if (page.getGap() || view.epoch() != checkedEpoch || !failedNodes.equals(checkedFailedNodes)) {
      requireCovered(view);
    }
    List<Change> changes = cursor.deliver(page.getChangesList(), MergeCursor.REMEMBERED_BYTES_MAX);
    return pages.page(-1, changes, cursor.position());
  }

  private void requireCovered(ClusterView view) {
    checkedEpoch = view.epoch();
    checkedFailedNodes = Set.copyOf(failedNodes);
    for (Target target : view.targetsOf(keyspace.name(), keys)) {
      cursor.requireCovered(
          watched.among(view.replicasOf(target), view::regionOf), checkedFailedNodes);
    }
  }
}
