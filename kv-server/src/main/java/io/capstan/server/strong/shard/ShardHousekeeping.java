package io.capstan.server.strong.shard;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DropKeyspace;
import io.capstan.runtime.Futures;
import io.capstan.server.core.FenceCommands;
import io.capstan.server.core.feed.FeedCommands;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log entries that a shard's leader writes without a client request: keyspace drops, fences,
 * the settings of change feeds, the definitions and builds of indexes, and ticks. Called by one
 * thread at a time.
 */
public final class ShardHousekeeping {
  private static final Logger LOG = LoggerFactory.getLogger(ShardHousekeeping.class);
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  /** The maximum number of commands in flight for one shard. */
  private static final int COMMANDS_MAX = 16;

  private final Map<Integer, LocalShard> shards;
  private final ReplicaRuntime runtime;
  private final IndexBuilds builds;

  /** Creates the task. {@code hasSpace} is false while the disk is too full for new data. */
  public ShardHousekeeping(
      LocalShards shards,
      ReplicaRuntime runtime,
      BooleanSupplier hasSpace,
      LongOperations operations) {
    this.shards = shards.byId();
    this.runtime = runtime;
    this.builds = new IndexBuilds(this.shards, runtime, hasSpace, operations);
  }

  /**
   * Writes any missing keyspace drops (state-machine.md R8), fences, feed settings and index
   * definitions to the log of every shard that this node leads, and continues its index builds.
   * Called periodically, so skipped or failed commands are retried.
   */
  public void replicateKeyspaces(ClusterState state) {
    shards.forEach((id, local) -> {
      if (local.log().group().leads()) {
        missing(local.applier(), state.metadata())
            .filter(command -> !local.updating().contains(command.getKeyspaceIncarnation()))
            .limit(Math.max(0, COMMANDS_MAX - local.updating().size()))
            .forEach(command -> write(id, local, command));
      }
    });
    builds.resume();
  }

  private static Stream<Command> missing(ShardApplier applier, ClusterMetadata metadata) {
    return Stream.concat(
        metadata.getDroppedList().stream()
            .filter(incarnation -> !applier.hasDropped(incarnation))
            .map(incarnation ->
                Command.newBuilder()
                    .setKeyspaceIncarnation(incarnation)
                    .setDropKeyspace(DropKeyspace.getDefaultInstance())
                    .build()),
        metadata.getKeyspacesList().stream()
            .filter(each -> !applier.hasDropped(each.getIncarnation()))
            .flatMap(each -> missingSettings(applier, each).stream()));
  }

  /** Returns one command at most, because a keyspace has only one in flight. */
  private static Optional<Command> missingSettings(ShardApplier applier, Keyspace keyspace) {
    if (FenceCommands.isOutdated(applier.fences().get(keyspace.getIncarnation()), keyspace)) {
      return Optional.of(FenceCommands.of(keyspace));
    }
    if (FeedCommands.isOutdated(applier.feeds().get(keyspace.getIncarnation()), keyspace)) {
      return Optional.of(FeedCommands.configure(keyspace));
    }
    return IndexCommands.isOutdated(applier.indexes().get(keyspace.getIncarnation()), keyspace)
        ? Optional.of(IndexCommands.configure(keyspace))
        : Optional.empty();
  }

  private void write(int shard, LocalShard local, Command command) {
    int incarnation = command.getKeyspaceIncarnation();
    local.updating().add(incarnation);
    Futures.onCompletion(
        local.log().write(command, deadline()),
        (written, failure) -> {
          local.updating().remove(incarnation);
          if (failure != null) {
            LOG.info(
                "Shard {} has not applied {} to keyspace {} yet; will retry",
                shard,
                command.getKindCase(),
                incarnation,
                failure);
          }
        });
  }

  /**
   * Writes a tick to each shard that this node leads if a row may have expired and no other entry
   * has advanced shard time (state-machine.md R9). Called periodically by one thread. Each shard
   * has at most one tick in flight.
   */
  public void tick() {
    long now = runtime.shardClock().millis();
    shards.forEach((id, local) -> {
      if (local.applier().expiryDue(now)
          && local.log().group().leads()
          && local.ticking().compareAndSet(false, true)) {
        tickUntilCaughtUp(local);
      }
    });
  }

  /** Writes consecutive ticks, because each entry deletes only a limited number of expired rows. */
  private void tickUntilCaughtUp(LocalShard local) {
    Futures.onCompletionAsync(
        local.log().tick(deadline(), QueueLimit.NO_KEYSPACE),
        runtime.replies(),
        (position, failure) -> {
          if (failure == null && local.applier().hasExpiryBacklog()) {
            tickUntilCaughtUp(local);
          } else {
            local.ticking().set(false);
          }
        });
  }

  private long deadline() {
    return runtime.ticker().nanos() + WRITE_TIMEOUT.toNanos();
  }
}
