package io.capstan.server.metadata;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ShardIndexes;
import io.capstan.v1.ShardStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;

/**
 * The collection of the states of indexes from the shards' leaders. Thread-safe.
 *
 * @param statuses fetches a member's status, within a short time
 */
public record IndexSurvey(
    MembershipView view,
    BiFunction<String, GetNodeStatusRequest, CompletionStage<GetNodeStatusResponse>> statuses,
    Timers timers) {
  private static final Duration FETCH_WAIT = Duration.ofMillis(400);

  /**
   * The leaders' reports.
   *
   * @param state metadata that is normally at least as recent as that of the leaders
   * @param leaders the report of the highest term, by shard
   */
  public record Result(ClusterState state, Map<Integer, ShardStatus> leaders) {
    /** Collects the reports from statuses that were requested with {@code indexes_of}. */
    public static Result from(ClusterState state, List<GetNodeStatusResponse> statuses) {
      Map<Integer, ShardStatus> leaders = new HashMap<>();
      statuses.forEach(status -> note(status, leaders));
      return new Result(state, leaders);
    }

    /** Returns the states of a keyspace's indexes, in the order of their ids. */
    public List<IndexStatus> of(Keyspace keyspace) {
      return keyspace.getIndexes().getIndexesList().stream()
          .map(index -> of(keyspace, index))
          .toList();
    }

    public IndexStatus of(Keyspace keyspace, IndexDefinition index) {
      var sum = IndexStatus.newBuilder().setKeyspace(keyspace.getName()).setDefinition(index);
      List<Integer> shards =
          state.layout().parts(keyspace).stream()
              .map(part -> part.shard().getId())
              .distinct()
              .sorted()
              .toList();
      for (int shard : shards) {
        ShardStatus leader = leaders.get(shard);
        if (leader == null) {
          sum.addSilentShards(shard);
        } else {
          leader.getIndexes().getIndexesList().stream()
              .filter(each -> each.getKeyspaceIncarnation() == keyspace.getIncarnation())
              .filter(each -> each.getId() == index.getId())
              .forEach(each -> add(sum, each));
        }
      }
      // Unfinished restores can start the builds again, and refuse queries anyway.
      boolean ready = sum.getReadyShards() == shards.size() && !keyspace.hasLoad();
      return sum.setShards(shards.size()).setReady(ready).build();
    }

    private static void add(IndexStatus.Builder sum, ShardIndexes.Index part) {
      sum.setReadyShards(sum.getReadyShards() + (part.getReady() ? 1 : 0))
          .setIndexedRows(sum.getIndexedRows() + part.getIndexedRows())
          .setSkippedRows(sum.getSkippedRows() + part.getSkippedRows())
          .setOversizedRows(sum.getOversizedRows() + part.getOversizedRows())
          .setEntryBytes(sum.getEntryBytes() + part.getEntryBytes());
    }
  }

  /**
   * Asks all members, and completes once every shard's leader has reported, or every call has
   * ended. Never fails.
   *
   * @param keyspace a keyspace's name, or empty for all
   */
  public CompletionStage<Result> take(String keyspace) {
    ClusterState asked = view.get();
    var request = GetNodeStatusRequest.newBuilder().setIndexesOf(keyspace).build();
    Map<Integer, ShardStatus> leaders = new ConcurrentHashMap<>();
    AtomicLong epoch = new AtomicLong(asked.epoch());
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    CompletableFuture<?>[] calls =
        asked.nodes().stream()
            .map(node ->
                statuses
                    .apply(node.getId(), request)
                    .thenAccept(status -> {
                      epoch.accumulateAndGet(status.getEpoch(), Math::max);
                      note(status, leaders);
                      if (isComplete(asked, leaders)) {
                        ended.complete(true);
                      }
                    })
                    .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    Futures.onCompletion(CompletableFuture.allOf(calls), (done, failure) -> ended.complete(true));
    return ended
        .thenCompose(done -> catchUp(epoch.get()))
        .thenApply(state -> new Result(state, Map.copyOf(leaders)));
  }

  private static void note(GetNodeStatusResponse status, Map<Integer, ShardStatus> leaders) {
    var newer = BinaryOperator.maxBy(Comparator.comparingLong(ShardStatus::getTerm));
    status.getShardsList().stream()
        .filter(ShardStatus::hasIndexes)
        .forEach(shard -> leaders.merge(shard.getShard(), shard, newer));
  }

  private static boolean isComplete(ClusterState state, Map<Integer, ShardStatus> leaders) {
    return state.shards().stream().allMatch(shard -> leaders.containsKey(shard.getId()));
  }

  private CompletionStage<ClusterState> catchUp(long epoch) {
    return timers
        .failAfter(view.plusRoundTrips(FETCH_WAIT, 1), view.fetched(epoch).toCompletableFuture())
        .handle((fetched, late) -> view.get());
  }
}
