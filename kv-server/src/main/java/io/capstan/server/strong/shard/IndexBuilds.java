package io.capstan.server.strong.shard;

import io.capstan.log.v1.IndexHead;
import io.capstan.runtime.Futures;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.observability.progress.Unit;
import io.capstan.server.strong.log.ReplicaRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that logs the steps of index builds in the shards that this node leads
 * (protocols/indexes.md R35). The cursors are replicated, so any leader continues a build.
 *
 * <p>A write can wait for one step, so the steps are small and frequent. Every replica applies
 * them, so the building replicas of a node share one rate. Thread-safe.
 */
final class IndexBuilds {
  private static final Logger LOG = LoggerFactory.getLogger(IndexBuilds.class);
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  /** The least time between two rows of a node, which makes 12,500 rows per second. */
  private static final long ROW_NANOS = 80_000;

  /** The least pause after a step, for each building replica of the node. */
  private static final long PAUSE_NANOS = Duration.ofMillis(4).toNanos();

  /** The most that a slow step adds to that pause, so that a busy shard still finishes. */
  private static final long BACKOFF_NANOS_MAX = Duration.ofMillis(20).toNanos();

  /** Only long round trips reach this size. */
  private static final int STEP_ROWS_MAX = 500;

  private final Map<Integer, LocalShard> shards;
  private final ReplicaRuntime runtime;
  private final BooleanSupplier hasSpace;
  private final LongOperations operations;
  private final Set<Integer> running = ConcurrentHashMap.newKeySet();

  IndexBuilds(
      Map<Integer, LocalShard> shards,
      ReplicaRuntime runtime,
      BooleanSupplier hasSpace,
      LongOperations operations) {
    this.shards = shards;
    this.runtime = runtime;
    this.hasSpace = hasSpace;
    this.operations = operations;
  }

  /** Starts the builds that are not running. Called periodically, which retries failed steps. */
  void resume() {
    shards.forEach((id, local) -> {
      if (!building(local).isEmpty() && mayWrite(local) && running.add(id)) {
        new Run(id, local).step();
      }
    });
  }

  /** A build waits while the disk is nearly full, like the writes of clients. */
  private boolean mayWrite(LocalShard local) {
    return local.log().group().leads() && hasSpace.getAsBoolean();
  }

  /** Returns the keyspaces with a building index, in ascending order. */
  private static List<Integer> building(LocalShard local) {
    Map<Integer, IndexHead> heads = local.applier().indexes();
    return heads.entrySet().stream()
        .filter(head -> IndexHeads.building(head.getValue()) > 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The consecutive steps of one shard, for its keyspaces in rotation. */
  private final class Run {
    private final int shard;
    private final LocalShard local;
    private final Progress progress;
    private int steps;
    private int rows = 1;
    private long startedNanos;
    private long fastestNanos = Long.MAX_VALUE;

    Run(int shard, LocalShard local) {
      this.shard = shard;
      this.local = local;
      this.progress = operations.begin("index build", "shard " + shard, Unit.ROWS, 0);
    }

    void step() {
      List<Integer> keyspaces = building(local);
      if (keyspaces.isEmpty() || !mayWrite(local)) {
        end();
        return;
      }
      int keyspace = keyspaces.get(Math.floorMod(steps++, keyspaces.size()));
      startedNanos = runtime.ticker().nanos();
      Futures.onCompletion(
          local
              .log()
              .write(IndexCommands.build(keyspace, rows), startedNanos + WRITE_TIMEOUT.toNanos()),
          (written, failure) -> {
            if (written == null) {
              LOG.debug("A step of an index build failed in shard {}; will retry", shard, failure);
              end();
            } else {
              progress.advance(written.outcome().getNumber());
              pause();
            }
          });
    }

    /**
     * Sizes the next step for the fastest one so far, which took about a round trip. Any further
     * time was spent working or waiting behind requests, so the pause is longer by that much.
     */
    private void pause() {
      long replicas =
          Math.max(1, shards.values().stream().filter(each -> !building(each).isEmpty()).count());
      long stepNanos = runtime.ticker().nanos() - startedNanos;
      fastestNanos = Math.min(fastestNanos, stepNanos);
      long pauseNanos =
          replicas * (PAUSE_NANOS + Math.min(stepNanos - fastestNanos, BACKOFF_NANOS_MAX));
      long due = (fastestNanos + replicas * PAUSE_NANOS) / (replicas * ROW_NANOS);
      rows = (int) Math.min(due, Math.min(2L * rows, STEP_ROWS_MAX));
      var unused =
          runtime
              .timers()
              .schedule(
                  () -> runtime.replies().execute(this::step), pauseNanos, TimeUnit.NANOSECONDS);
    }

    private void end() {
      progress.close();
      running.remove(shard);
    }
  }
}
