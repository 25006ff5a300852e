package io.capstan.server.strong.shard;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.DropKeyspace;
import io.capstan.runtime.Futures;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.log.ReplicaRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log entries that a shard's leader writes without a client request: keyspace drops and ticks.
 * Called by one thread at a time.
 */
public final class ShardHousekeeping {
  private static final Logger LOG = LoggerFactory.getLogger(ShardHousekeeping.class);
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  /** Maximum number of keyspace drops in flight for one shard. */
  private static final int DROPS_MAX = 16;

  private final Map<Integer, LocalShard> shards;
  private final ReplicaRuntime runtime;

  public ShardHousekeeping(LocalShards shards, ReplicaRuntime runtime) {
    this.shards = shards.byId();
    this.runtime = runtime;
  }

  /**
   * Writes any missing keyspace drops to the log of every shard that this node leads
   * (state-machine.md R8). Called periodically, so skipped or failed drops are retried.
   */
  public void replicateDrops(ClusterState state) {
    shards.forEach(
        (id, local) -> {
          if (local.log().group().leads()) {
            replicateDrops(id, local, state.metadata().getDroppedList());
          }
        });
  }

  private void replicateDrops(int shard, LocalShard local, List<Integer> incarnations) {
    ShardApplier applier = local.applier();
    int room = DROPS_MAX - local.dropping().size();
    for (int incarnation : incarnations) {
      if (room <= 0) {
        return;
      }
      if (!applier.hasDropped(incarnation) && local.dropping().add(incarnation)) {
        drop(shard, local, incarnation);
        room--;
      }
    }
  }

  private void drop(int shard, LocalShard local, int incarnation) {
    Command drop =
        Command.newBuilder()
            .setKeyspaceIncarnation(incarnation)
            .setDropKeyspace(DropKeyspace.getDefaultInstance())
            .build();
    Futures.onCompletion(
        local.log().write(drop, deadline()),
        (written, failure) -> {
          local.dropping().remove(incarnation);
          if (failure != null) {
            LOG.info(
                "Shard {} has not dropped keyspace {} yet; will retry",
                shard,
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
    shards.forEach(
        (id, local) -> {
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
        local.log().tick(deadline()),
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
