package io.capstan.client;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.util.Stages;
import io.capstan.client.watch.HistoryWatch;
import io.capstan.client.watch.MergeWatch;
import io.capstan.client.watch.Watch;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.FeedOptions;
import io.capstan.v1.Change;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Mode;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.PreviousValues;
import io.capstan.watch.WatchPositions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * A factory for watches of a keyspace, which span all shards or nodes that hold the watched keys.
 * Immutable.
 *
 * <p>In a STRONG keyspace, each change is delivered exactly once: in order per key with a change
 * feed, and per shard with history. In an EVENTUAL keyspace, changes are delivered as replicas
 * merge them. A watch survives node failures, and fails with REVISION_COMPACTED if it may have
 * missed a change.
 */
public final class Watches {
  private final AsyncKeyspace keyspace;
  private final boolean quiet;
  private final boolean previous;

  /**
   * A page of changes. An empty page only reports progress.
   *
   * @param shard the shard that the changes come from, or -1 for the initial page and in keyspaces
   *     without history
   * @param next the position from which to resume after this page
   */
  public record Page(int shard, List<Change> changes, WatchPosition next) {
    /** Returns true if the initial scan continues after this page. */
    public boolean isScanning() {
      return WatchPositions.isScanning(next);
    }

    /**
     * Returns the position from which to resume after the first {@code count} changes. Except in a
     * change feed, it advances only at the end of the page.
     *
     * @param before the {@link #next} of the previous page
     */
    public WatchPosition after(int count, WatchPosition before) {
      if (count == changes.size()) {
        return next;
      }
      return count == 0 ? before : WatchPositions.after(before, next, changes.get(count - 1));
    }
  }

  Watches(AsyncKeyspace keyspace) {
    this(keyspace, /* quiet= */ false, /* previous= */ false);
  }

  private Watches(AsyncKeyspace keyspace, boolean quiet, boolean previous) {
    this.previous = previous;
    this.keyspace = keyspace;
    this.quiet = quiet;
  }

  /**
   * Returns a factory of watches that cost almost nothing while idle. Once a client has hundreds of
   * them, their empty pages become less frequent than one per second. Changes are not delayed.
   */
  public Watches quiet() {
    return new Watches(keyspace, /* quiet= */ true, previous);
  }

  /**
   * Returns a factory of watches whose changes have their previous rows, as far as {@link
   * Change#getBeforeKnown} says so. Such a watch fails with OPERATION_UNSUPPORTED unless the
   * keyspace has history, or a change feed with previous values.
   */
  public Watches withPrevious() {
    return new Watches(keyspace, quiet, /* previous= */ true);
  }

  /** Returns the position after all changes made so far to {@code keys}. */
  public CompletionStage<WatchPosition> now(KeyRange keys) {
    return start(view -> end(view, keys));
  }

  /** Returns the position before the oldest retained change. Requires a change feed or history. */
  public CompletionStage<WatchPosition> oldest(KeyRange keys) {
    return start(view -> {
      requireStrong(view, "retains no changes; watch from now on");
      return described(view).hasHistory()
          ? inHistory(view, keys, revisions -> Math.max(1, revisions.getCompacted()))
          : inFeed(view, keys, feed -> feed.oldest(keys));
    });
  }

  /**
   * Returns a position from which a watch delivers each existing row, with CAUSE_EXISTING, and then
   * its changes. Requires a change feed or history.
   *
   * @see Page#isScanning
   */
  public CompletionStage<WatchPosition> scan(KeyRange keys) {
    return start(view -> {
      requireStrong(view, "cannot combine a scan with a watch; start the watch, and then scan");
      return described(view).hasHistory()
          ? end(view, keys).thenApply(HistoryWatch::withScan)
          : inFeed(view, keys, feed -> feed.now(keys).thenApply(FeedBookmarks::withScan));
    });
  }

  /** Finds a start position, even if the cached view predates the feed or a restore. */
  private CompletionStage<WatchPosition> start(
      Function<ClusterView, CompletionStage<WatchPosition>> position) {
    Supplier<CompletionStage<WatchPosition>> attempt =
        () -> keyspace.viewWhere(Watches::isWatchable).thenCompose(position);
    return attempt
        .get()
        .exceptionallyCompose(failure ->
            CapstanException.from(failure).failure() == Failure.KEYSPACE_GONE
                ? attempt.get()
                : CompletableFuture.failedFuture(failure));
  }

  private static boolean isWatchable(io.capstan.v1.Keyspace described) {
    return described.getMode() == Mode.MODE_EVENTUAL
        || described.hasHistory()
        || FeedOptions.isOn(described);
  }

  private CompletionStage<WatchPosition> end(ClusterView view, KeyRange keys) {
    if (view.isEventual(keyspace.name())) {
      return MergeWatch.now(keyspace.watched(), view, keys, origin(view));
    }
    return described(view).hasHistory()
        ? inHistory(view, keys, revisions -> revisions.getRevision() + 1)
        : inFeed(view, keys, feed -> feed.now(keys));
  }

  private CompletionStage<WatchPosition> inFeed(
      ClusterView view, KeyRange keys, Function<Feed, CompletionStage<FeedBookmark>> start) {
    requireWatchable(view);
    return start
        .apply(keyspace.feed().boundIn(view))
        .thenApply(from -> WatchPositions.inFeed(origin(view).build(), keys, from));
  }

  private CompletionStage<WatchPosition> inHistory(
      ClusterView view, KeyRange keys, ToLongFunction<HistoryResult> firstRevision) {
    List<ShardHistory> shards = shards(view, keys);
    return Stages.allOf(
            shards.stream().map(shard -> shard.revisions().toCompletableFuture()).toList())
        .thenApply(latest -> {
          WatchPosition.Builder position = origin(view);
          for (int i = 0; i < shards.size(); i++) {
            position.putShards(
                shards.get(i).shard(), before(firstRevision.applyAsLong(latest.get(i))));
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
        .viewWhere(Watches::isWatchable)
        .thenApply(view -> {
          if (view.isEventual(keyspace.name())) {
            throw invalid("the keyspace is EVENTUAL, and has no revisions; watch from now on");
          }
          requireWatchable(view);
          if (!described(view).hasHistory()) {
            throw invalid(
                "a change feed has no revisions; start from a bookmark, a scan or the oldest change");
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
            return from.get().thenCompose(position -> firstPage(keys, position));
          }

          @Override
          public boolean persists() {
            return false;
          }
        };
    return Watch.publisher(() -> start, signals, keyspace.watchCalls().timers());
  }

  private CompletionStage<Watch.Arrival<Page>> firstPage(KeyRange keys, WatchPosition from) {
    return keyspace
        .viewWhere(described ->
            described.getIncarnation() == from.getKeyspaceIncarnation()
                && (!previous || PreviousValues.areRecorded(described)))
        .thenApply(view -> next -> new Page(-1, List.of(), startSources(view, keys, from, next)));
  }

  /** Checks a position, and returns the part of it from which the sources read. */
  private WatchPosition startSources(
      ClusterView view, KeyRange keys, WatchPosition from, Consumer<Watch.Source<Page>> next) {
    WatchPositions.requireOrigin(from, origin(view).build());
    if (previous) {
      PreviousValues.require(described(view));
    }
    ReadChanges selection = ReadChanges.newBuilder().setKeys(keys).setWantBefore(previous).build();
    if (view.isEventual(keyspace.name())) {
      new MergeWatch<>(keyspace.watched(), keys, from, Page::new).sources(view).forEach(next);
      return from;
    }
    if (described(view).hasHistory()) {
      var shards = shards(view, keys).stream().map(shard -> shard.watched(quiet)).toList();
      new HistoryWatch<>(selection, from, Page::new).sources(shards).forEach(next);
      return from;
    }
    WatchPosition start =
        WatchPositions.inFeed(from, keys, WatchPositions.feedOf(from, described(view), keys));
    keyspace
        .feed()
        .boundIn(view)
        .sharedWatch(
            selection,
            start.getFeed(),
            quiet,
            (before, result, after, sentNanos) ->
                new Page(-1, result.getChangesList(), start.toBuilder().setFeed(after).build()))
        .assignReaders(next);
    return start;
  }

  /**
   * Returns the shards that hold {@code keys}. Unless a level is set, they are read at the leader,
   * because a partitioned replica would report no changes.
   */
  private List<ShardHistory> shards(ClusterView view, KeyRange keys) {
    int incarnation = keyspace.incarnation(view);
    IntStream shards = view.layout().initialShardsOf(described(view), keys);
    boolean hasExplicitLevel = !keyspace.options().level().equals(Level.KEYSPACE_DEFAULT);
    return shards
        .mapToObj(shard -> new ShardHistory(keyspace, incarnation, shard))
        .map(shard -> hasExplicitLevel ? shard : shard.at(Level.STRONG))
        .toList();
  }

  private io.capstan.v1.Keyspace described(ClusterView view) {
    return keyspace.describedIn(view);
  }

  private void requireWatchable(ClusterView view) {
    if (!isWatchable(described(view))) {
      throw unsupported(
          "has no change feed and keeps no history; turn the feed on with kv keyspace alter %s --feed 24h"
              .formatted(keyspace.name()));
    }
  }

  private void requireStrong(ClusterView view, String consequence) {
    if (view.isEventual(keyspace.name())) {
      throw unsupported("is EVENTUAL, and " + consequence);
    }
  }

  private CapstanException unsupported(String reason) {
    return CapstanException.of(
        Failure.OPERATION_UNSUPPORTED, "keyspace '%s' %s".formatted(keyspace.name(), reason));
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
