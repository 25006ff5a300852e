package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.Keyspace;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import io.capstan.v1.UsageCursor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A pass over all slices of a keyspace, which reads each page from one replica and continues on
 * another if that one fails. Not thread-safe.
 */
final class UsageRun {
  /** The number of times that a page is offered to all its replicas, each time with a new view. */
  private static final int ROUNDS = 3;

  private static final Set<Failure> TRY_ELSEWHERE =
      Set.of(
          Failure.UNAVAILABLE,
          Failure.OVERLOADED,
          Failure.EPOCH_STALE,
          Failure.VERSION_UNSUPPORTED);

  private final CapstanClient client;
  private final Keyspace keyspace;
  private final MeasureUsageRequest request;
  private final Map<String, Integer> failures = new HashMap<>();
  private ClusterView view;

  UsageRun(CapstanClient client, ClusterView view, Keyspace keyspace, MeasureUsageRequest request) {
    this.client = client;
    this.view = view;
    this.keyspace = keyspace;
    this.request = request.toBuilder().setKeyspaceIncarnation(keyspace.getIncarnation()).build();
  }

  /** Blocks until the action has received all pages. */
  void forEachPage(Consumer<MeasureUsageResponse> action) {
    Deque<UsageCursor> left = new ArrayDeque<>();
    left.push(UsageCursor.newBuilder().setSlices(SliceRanges.ALL).build());
    while (!left.isEmpty()) {
      MeasureUsageResponse page = page(left.pop());
      action.accept(page);
      for (int i = page.getRestCount() - 1; i >= 0; i--) {
        left.push(page.getRest(i));
      }
    }
  }

  private MeasureUsageResponse page(UsageCursor cursor) {
    MeasureUsageRequest next = request.toBuilder().setCursor(cursor).build();
    int slice = cursor.getSlices().getFirst();
    Set<String> reasons = new LinkedHashSet<>();
    boolean allLackIt = true;
    for (int round = 0; round < ROUNDS; round++) {
      for (String node : replicas(slice)) {
        try {
          return client.admin().measureUsage(node, next).toCompletableFuture().join();
        } catch (CompletionException e) {
          CapstanException cause = CapstanException.from(e);
          if (!TRY_ELSEWHERE.contains(cause.failure())) {
            throw cause;
          }
          boolean lacksIt = cause.failure() == Failure.VERSION_UNSUPPORTED;
          allLackIt &= lacksIt;
          failures.merge(node, 1, Integer::sum);
          reasons.add(
              node
                  + ": "
                  + (lacksIt ? "its release lacks kv admin usage" : cause.error().getMessage()));
        }
      }
      view = client.cluster().toCompletableFuture().join();
    }
    throw CapstanException.of(
        allLackIt ? Failure.VERSION_UNSUPPORTED : Failure.UNAVAILABLE,
        "no replica of slice %d can measure it (%s); see kv status, and try again"
            .formatted(slice, String.join("; ", reasons)));
  }

  /** Returns the replicas of a slice. A leader, which has the latest writes, comes first. */
  private List<String> replicas(int slice) {
    List<String> nodes = new ArrayList<>();
    if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
      Slice placed = view.toProto().getSliceReplicas(slice);
      nodes.addAll(placed.getReplicasList());
      nodes.addAll(placed.getNextReplicasList());
    } else {
      Shard shard = view.layout().shardOf(keyspace, slice);
      Stream.of(shard.getLeader()).filter(id -> !id.isEmpty()).forEach(nodes::add);
      nodes.addAll(shard.getReplicasList());
    }
    return nodes.stream()
        .distinct()
        .sorted(Comparator.comparingInt(node -> failures.getOrDefault(node, 0)))
        .toList();
  }
}
