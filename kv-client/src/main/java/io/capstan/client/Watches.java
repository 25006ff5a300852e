package io.capstan.client;

import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Change;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.WatchPosition;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A factory for watches of a keyspace, which span all shards or nodes that hold the watched keys.
 * Immutable.
 *
 * <p>In a keyspace with history, each change is delivered exactly once, in order within its shard.
 * In an EVENTUAL keyspace, changes are delivered as replicas merge them ({@link MergeWatch}). A
 * watch survives node failures, and fails with REVISION_COMPACTED if it may have missed a change.
 */
public final class Watches {
  private final AsyncKeyspace keyspace;

  /**
   * A page of changes. An empty page only reports progress.
   *
   * @param shard the shard that the changes come from, or -1 for the initial page and in EVENTUAL
   *     keyspaces
   * @param next the position from which to resume after this page
   */
  public record Page(int shard, List<Change> changes, WatchPosition next) {}

  Watches(AsyncKeyspace keyspace) {
    this.keyspace = keyspace;
  }

  /** Returns the position after all changes made so far to {@code keys}. */
  public CompletionStage<WatchPosition> now(KeyRange keys) {
    return keyspace
        .view()
        .thenCompose(
            view ->
                view.isEventual(keyspace.name())
                    ? MergeWatch.now(keyspace, view, keys, origin(view))
                    : endsOfShards(view, keys));
  }

  private CompletionStage<WatchPosition> endsOfShards(ClusterView view, KeyRange keys) {
    List<ShardHistory> shards = shards(view, keys);
    return ShardedReads.allOf(
            shards.stream().map(shard -> shard.revisions().toCompletableFuture()).toList())
        .thenApply(
            latest -> {
              WatchPosition.Builder position = origin(view);
              for (int i = 0; i < shards.size(); i++) {
                position.putShards(shards.get(i).shard(), before(latest.get(i).getRevision() + 1));
              }
              return position.build();
            });
  }

  /**
   * Returns the position just before {@code revision}. Revisions are per shard, so the revision
   * must be 1 if the keys span several shards.
   */
  public CompletionStage<WatchPosition> before(KeyRange keys, long revision) {
    return keyspace
        .view()
        .thenApply(
            view -> {
              if (view.isEventual(keyspace.name())) {
                throw invalid("the keyspace is EVENTUAL, and has no revisions; watch from now on");
              }
              List<ShardHistory> shards = shards(view, keys);
              if (revision > 1 && shards.size() > 1) {
                throw invalid(
                    "each of the %d shards counts its own revisions; watch one key or one {tag}, or from revision 1"
                        .formatted(shards.size()));
              }
              WatchPosition.Builder position = origin(view);
              shards.forEach(shard -> position.putShards(shard.shard(), before(revision)));
              return position.build();
            });
  }

  private static Position before(long revision) {
    return Position.newBuilder().setRevision(revision).build();
  }

  /**
   * Returns a publisher of the changes to {@code keys}. The first page is empty and signals that
   * the watch has started. The watch fails if the cluster is unreachable at the start.
   *
   * @param from supplies the start position, once per subscriber
   * @param signals the executor that calls subscribers
   */
  public Flow.Publisher<Page> watch(
      KeyRange keys, Supplier<CompletionStage<WatchPosition>> from, Executor signals) {
    Watch.Source<Page> start =
        new Watch.Source<>() {
          @Override
          public CompletionStage<Watch.Arrival<Page>> read() {
            return from.get()
                .thenCombine(
                    keyspace.view(),
                    (position, view) ->
                        next -> {
                          sources(view, keys, position).forEach(next);
                          return new Page(-1, List.of(), position);
                        });
          }

          @Override
          public boolean persists() {
            return false;
          }
        };
    return Watch.publisher(() -> start, signals, keyspace.watchCalls().timers());
  }

  private List<Watch.Source<Page>> sources(ClusterView view, KeyRange keys, WatchPosition from) {
    if (!from.toBuilder().clearShards().clearNodes().build().equals(origin(view).build())) {
      throw invalid(
          "the position belongs to another keyspace or cluster; read the rows and start a new"
              + " watch");
    }
    if (view.isEventual(keyspace.name())) {
      return new MergeWatch(keyspace, keys, from).sources(view);
    }
    WatchPosition.Builder reached = from.toBuilder();
    return shards(view, keys).stream().map(shard -> source(shard, keys, reached)).toList();
  }

  private static Watch.Source<Page> source(
      ShardHistory shard, KeyRange keys, WatchPosition.Builder reached) {
    if (!reached.containsShards(shard.shard())) {
      throw invalid("the position belongs to a watch of different keys");
    }
    return shard.source(
        ReadChanges.newBuilder()
            .setKeys(keys)
            .setFrom(reached.getShardsOrThrow(shard.shard()))
            .build(),
        page ->
            new Page(
                shard.shard(),
                page.getChangesList(),
                reached.putShards(shard.shard(), page.getNext()).build()));
  }

  /**
   * Returns the shards that hold {@code keys}. Unless a level is set, they are read at the leader,
   * because a partitioned replica would report no changes.
   */
  private List<ShardHistory> shards(ClusterView view, KeyRange keys) {
    int incarnation = keyspace.incarnation(view);
    IntStream shards =
        view.layout().initialShardsOf(view.keyspace(keyspace.name()).orElseThrow(), keys);
    boolean hasExplicitLevel = !keyspace.options().level().equals(Level.KEYSPACE_DEFAULT);
    return shards
        .mapToObj(shard -> new ShardHistory(keyspace, incarnation, shard))
        .map(shard -> hasExplicitLevel ? shard : shard.at(Level.STRONG))
        .toList();
  }

  private WatchPosition.Builder origin(ClusterView view) {
    return WatchPosition.newBuilder()
        .setClusterIncarnation(view.incarnation())
        .setKeyspaceIncarnation(keyspace.incarnation(view));
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
