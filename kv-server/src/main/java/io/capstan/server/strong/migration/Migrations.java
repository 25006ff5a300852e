package io.capstan.server.strong.migration;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.ShardChange;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Blocking;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.core.migration.MigrationRun;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.scheduling.WorkerLagProbe;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.RowKey;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.LeaderCalls;
import io.capstan.server.strong.shard.LocalShard;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Migration;
import io.capstan.v1.MigrationProgress;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that drives the running migration while this node leads its source, and resumes it after
 * a failure. Thread-safe.
 */
public final class Migrations {
  private static final Logger LOG = LoggerFactory.getLogger(Migrations.class);
  private static final Duration PAUSE_MAX = Duration.ofMillis(50);
  private static final Duration BUILD_POLL = Duration.ofMillis(250);

  private final MembershipView cluster;
  private final MigrationMetadata metadata;
  private final LocalShards shards;
  private final ShardWriter leaders;
  private final LockWaits waits;
  private final UnaryOperator<ShardWriter> decorator;
  private final WorkerLagProbe workerLag;
  private final Ticker ticker;
  private final Timers timers;
  private final Executor thread;
  private final Blocking blocking;
  private final ScanProgress scans;
  private final AtomicBoolean running = new AtomicBoolean();
  private final LongAdder copiedBytes = new LongAdder();
  private final LongAdder attempts = new LongAdder();
  private volatile MigrationProgress progress = MigrationProgress.getDefaultInstance();
  private @Nullable RecentChanges tracked; // Guarded by this.

  /**
   * Creates the task.
   *
   * @param decorator wraps the writer of each run's steps
   * @param thread runs a migration, which blocks until it ends
   */
  public Migrations(
      MembershipView cluster,
      MigrationMetadata metadata,
      LocalShards shards,
      ShardWriter leaders,
      LockWaits waits,
      UnaryOperator<ShardWriter> decorator,
      WorkerLagProbe workerLag,
      Ticker ticker,
      Timers timers,
      Executor thread,
      Blocking blocking,
      ScanProgress scans) {
    this.cluster = cluster;
    this.metadata = metadata;
    this.shards = shards;
    this.leaders = leaders;
    this.waits = waits;
    this.decorator = decorator;
    this.workerLag = workerLag;
    this.ticker = ticker;
    this.timers = timers;
    this.thread = thread;
    this.blocking = blocking;
    this.scans = scans;
  }

  /** Starts a run if one is due. Called periodically and when the metadata changes. */
  public synchronized void run() {
    ClusterState state = cluster.get();
    Optional<Migration> first = state.migrations().stream().findFirst();
    LocalShard source = first.flatMap(each -> shards.find(each.getSource())).orElse(null);
    if (source == null) {
      stopTracking();
      return;
    }
    RecentChanges changes = track(first.orElseThrow(), source.applier());
    if (source.log().group().leads() && running.compareAndSet(false, true)) {
      thread.execute(() -> drive(state, source, changes));
    }
  }

  private RecentChanges track(Migration migration, ShardApplier source) {
    if (tracked == null
        || tracked.migration != migration.getId()
        || !tracked.source.equals(source)) {
      stopTracking();
      tracked = RecentChanges.track(migration, source);
    }
    if (migration.getSwitched()) {
      tracked.close(); // Nothing is copied any more.
    }
    return tracked;
  }

  private void stopTracking() {
    if (tracked != null) {
      tracked.close();
      tracked = null;
    }
  }

  private static String name(Migration migration) {
    return "slices %s from shard %d to shard %d"
        .formatted(
            SliceRanges.format(migration.getSlices()),
            migration.getSource(),
            migration.getTarget());
  }

  private Optional<LocalShard> ledSource(ClusterState state) {
    return state.migrations().stream()
        .findFirst()
        .flatMap(first -> shards.find(first.getSource()))
        .filter(local -> local.log().group().leads());
  }

  /** Returns the progress of the running migration, if this node drives it from the given shard. */
  public Optional<MigrationProgress> progress(int shard) {
    ClusterState state = cluster.get();
    return ledSource(state)
        .filter(local -> local.replica().shard().getId() == shard)
        .map(local -> progress)
        .filter(last -> last.getId() == state.migrations().get(0).getId());
  }

  /** Returns the bytes that this node has sent to targets since it started. */
  public long copiedBytes() {
    return copiedBytes.sum();
  }

  /** Returns the number of runs that this node has started. */
  public long attempts() {
    return attempts.sum();
  }

  private void drive(ClusterState state, LocalShard source, RecentChanges changes) {
    Migration migration = state.migrations().get(0);
    String name = name(migration);
    if (progress.getId() != migration.getId()) {
      progress = MigrationProgress.newBuilder().setId(migration.getId()).build();
      LOG.info("Migrating {}", name);
    }
    progress = progress.toBuilder().clearCopiedBytes().build();
    attempts.increment();
    try {
      new MigrationDriver(state, changes, new Connected(migration, source)).run();
      LOG.info("The migration of {} has ended; {} bytes copied", name, progress.getCopiedBytes());
    } catch (RuntimeException e) {
      String reason = CapstanException.from(e).error().getMessage();
      String reported = CorruptRowException.withoutKey(reason);
      if (!reported.equals(progress.getFailure())) {
        LOG.warn("An attempt to migrate {} was interrupted: {}", name, reason);
      }
      progress = progress.toBuilder().setFailure(reported).build();
      return;
    } finally {
      scans.end();
      running.set(false);
    }
    run();
  }

  private <T> T await(CompletionStage<T> stage) {
    try {
      return blocking.await(stage.toCompletableFuture(), LeaderCalls.TIMEOUT.multipliedBy(2));
    } catch (ExecutionException e) {
      throw CapstanException.from(Objects.requireNonNullElse(e.getCause(), e));
    } catch (TimeoutException e) {
      throw CapstanException.of(Failure.DEADLINE_EXCEEDED, "a step of the migration timed out");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down");
    }
  }

  /** The environment of one run, which is bound to one opening of the source's local replica. */
  private final class Connected implements MigrationDriver.Environment {
    private final Migration migration;
    private final LocalShard source;
    private final ShardWriter writer = decorator.apply(this::route);
    private long workStartedNanos = ticker.nanos();
    private @Nullable Long frozenAtNanos;

    Connected(Migration migration, LocalShard source) {
      this.migration = migration;
      this.source = source;
    }

    private CompletionStage<WriteOutcome> route(int shard, Command command) {
      return shard == migration.getSource()
          ? waits
              .write(
                  source.log(),
                  source.applier().transactions().locks(),
                  command,
                  ticker.nanos() + LeaderCalls.TIMEOUT.toNanos())
              .thenApply(CommandResult::outcome)
          : leaders.write(shard, command);
    }

    @Override
    public WriteOutcome write(int shard, MigrationStep step) {
      if (step.hasFreeze()) {
        frozenAtNanos = ticker.nanos();
      }
      WriteOutcome outcome =
          await(writer.write(shard, Command.newBuilder().setMigration(step).build()));
      if (outcome.getConflict()) { // delays the repetition of the step
        return await(timers.delay(PAUSE_MAX).thenApply(elapsed -> outcome));
      }
      return outcome;
    }

    @Override
    public boolean configureIndexes(int shard, Keyspace keyspace) {
      boolean ready =
          await(leaders.write(shard, IndexCommands.configure(keyspace))).getNumber() == 0;
      return ready || await(timers.delay(BUILD_POLL).thenApply(elapsed -> false));
    }

    @Override
    public Supplier<WriteOutcome> start(int shard, MigrationStep chunk) {
      var written = writer.write(shard, Command.newBuilder().setMigration(chunk).build());
      return () -> {
        WriteOutcome outcome = await(written);
        int bytes = chunk.getChunk().getSerializedSize();
        copiedBytes.add(bytes);
        progress = progress.toBuilder().setCopiedBytes(progress.getCopiedBytes() + bytes).build();
        return outcome;
      };
    }

    @Override
    public long roundTripNanos() {
      return cluster.roundTrips().longestNanos();
    }

    @Override
    public void propose(ShardChange change) {
      var unused =
          await(metadata.propose(MetadataCommand.newBuilder().setChangeShards(change).build()));
      if (change.hasSwitchRouting() && frozenAtNanos != null) {
        LOG.info(
            "Shard {} serves the slices after a pause of {} ms",
            migration.getTarget(),
            TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - frozenAtNanos));
      }
    }

    @Override
    public ClusterState latest() {
      return await(metadata.latest());
    }

    @Override
    public ClusterState known() {
      return cluster.get();
    }

    @Override
    public boolean allKnow(ClusterState state) {
      // Only the floors of removed shards can be dropped, so there is no need to ask without any.
      return state.nextShard() > state.shards().size()
          && await(metadata.epochs(state.nodes())).values().stream()
                  .filter(epoch -> epoch >= state.epoch())
                  .count()
              == state.nodes().size();
    }

    @Override
    public void scanned(MigrationRun.Stage stage, RowKey cursor) {
      scans.reached(
          stage == MigrationRun.Stage.COPY ? "migration" : "cleanup", name(migration), cursor);
    }

    @Override
    public void pace() {
      var unused = workerLag.yieldToRequests(workStartedNanos, PAUSE_MAX);
      workStartedNanos = ticker.nanos();
    }

    @Override
    public void checkRunning() {
      // A replica stops leading, permanently for this handle, before its rows are replaced.
      if (!source.log().group().leads()) {
        throw CapstanException.of(Failure.NOT_LEADER, "this node no longer leads the source");
      }
      if (!migration.getCanceled()
          && cluster.get().migrations().stream().anyMatch(Migration::getCanceled)) {
        throw CapstanException.of(Failure.UNAVAILABLE, "an operator has canceled it");
      }
    }
  }
}
