package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DropKeyspace;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.runtime.Futures;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Timers;
import io.capstan.server.core.feed.FeedCommands;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The delivery of committed keyspace changes to all shards, where someone waits for them. Each
 * shard's leader also logs them on its own, but later. Thread-safe.
 */
public final class KeyspaceRollout {
  private static final Logger LOG = LoggerFactory.getLogger(KeyspaceRollout.class);

  /** Less than a client's deadline, because the change has succeeded even if a shard is down. */
  private static final Duration SETTINGS_WAIT = Duration.ofSeconds(2);

  private final MetadataGroup metadata;
  private final BiFunction<Integer, Command, CompletionStage<?>> leaders;
  private final BiFunction<ClusterState, Keyspace, CompletionStage<?>> fences;
  private final Timers timers;
  private final RoundTrips roundTrips;
  private final AtomicBoolean resuming = new AtomicBoolean();

  /**
   * Creates the rollout.
   *
   * @param leaders executes a command in a shard, within a bounded time
   * @param fences completes once a keyspace's option {@code read_only} is in force
   */
  public KeyspaceRollout(
      MetadataGroup metadata,
      BiFunction<Integer, Command, CompletionStage<?>> leaders,
      BiFunction<ClusterState, Keyspace, CompletionStage<?>> fences,
      RoundTrips roundTrips,
      Timers timers) {
    this.roundTrips = roundTrips;
    this.metadata = metadata;
    this.leaders = leaders;
    this.fences = fences;
    this.timers = timers;
  }

  /** Returns the changed keyspace once all shards have its feed settings, or after a short wait. */
  public CompletionStage<Keyspace> configureFeed(MetadataResult changed) {
    Keyspace keyspace = changed.getKeyspace();
    return keyspace.hasFeed()
        ? configure(changed, FeedCommands.configure(keyspace))
        : CompletableFuture.completedFuture(keyspace);
  }

  /** Like {@link #configureFeed}, but fails unless the keyspace's fence is in force (R37). */
  public CompletionStage<Keyspace> configureFence(MetadataResult changed) {
    return fences
        .apply(new ClusterState(changed.getMetadata()), changed.getKeyspace())
        .thenCombine(configureFeed(changed), (enforced, keyspace) -> keyspace);
  }

  /** Returns the changed keyspace once all shards have its indexes, or after a short wait. */
  public CompletionStage<Keyspace> configureIndexes(MetadataResult changed) {
    return configure(changed, IndexCommands.configure(changed.getKeyspace()));
  }

  private CompletionStage<Keyspace> configure(MetadataResult changed, Command command) {
    return timers
        .failAfter(roundTrips.extend(SETTINGS_WAIT, 4), inAllShards(changed.getMetadata(), command))
        .handle((done, failure) -> changed.getKeyspace());
  }

  /**
   * Drops the state's replaced keyspaces in every shard, and then opens their replacements. Later
   * shards need no fence, because a node that knows them also knows this state.
   */
  public CompletionStage<?> finishReplacements(ClusterMetadata state) {
    CompletionStage<?> fenced = CompletableFuture.allOf();
    if (state.getReplacedCount() == 0) {
      return fenced;
    }
    for (int incarnation : state.getReplacedList()) {
      Command drop =
          Command.newBuilder()
              .setKeyspaceIncarnation(incarnation)
              .setDropKeyspace(DropKeyspace.getDefaultInstance())
              .build();
      fenced = fenced.thenCompose(done -> inAllShards(state, drop));
    }
    MetadataCommand finish =
        MetadataCommand.newBuilder().setFinishReplacement(state.getEpoch()).build();
    return fenced
        .thenCompose(done -> metadata.propose(finish))
        .exceptionally(failure -> {
          throw CapstanException.of(
              Failure.OUTCOME_UNKNOWN,
              "the keyspaces were replaced, and will open automatically once every shard and the metadata have a leader: "
                  + CapstanException.from(failure).error().getMessage());
        });
  }

  /**
   * Continues replacements whose node may have failed. Called periodically on the metadata leader.
   */
  public void resume(ClusterState state) {
    if (state.metadata().getReplacedCount() > 0 && resuming.compareAndSet(false, true)) {
      Futures.onCompletion(
          finishReplacements(state.metadata()),
          (done, failure) -> {
            resuming.set(false);
            if (failure != null) {
              LOG.warn(
                  "A replacement is unfinished: {}", CapstanException.from(failure).getMessage());
            }
          });
    }
  }

  private CompletableFuture<Void> inAllShards(ClusterMetadata state, Command command) {
    return CompletableFuture.allOf(
        state.getShardsList().stream()
            .map(shard -> leaders.apply(shard.getId(), command).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }
}
