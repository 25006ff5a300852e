package io.capstan.server.coordinator.snapshot;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.strong.StrongReads;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.core.ShardTime;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.scheduling.KeyspaceScheduler;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.strong.apply.ReadView;
import io.capstan.server.strong.apply.ReadViews;
import io.capstan.server.strong.apply.ViewWindow;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The execution of snapshot commands on this node's replicas. Thread-safe. */
public final class SnapshotParticipant implements ShardCalls {
  /** The time after which a view that is not held is closed, in case its release is lost. */
  private static final Duration READ_VIEW_LIFETIME = Duration.ofSeconds(10);

  private static final SnapshotReply DONE = SnapshotReply.getDefaultInstance();

  private final Supplier<ClusterState> cluster;
  private final IntFunction<@Nullable ShardReplica> replicas;
  private final Leaders leaders;
  private final Ticker ticker;
  private final Timers timers;
  private final Executor workers;
  private final LongSupplier randomIds;
  private final KeyspaceScheduler scheduler;
  private final ReadViewTable readViews;
  private final PauseBudget budget = new PauseBudget();
  private final LongAdder pauses = new LongAdder();

  /** Creates the participant. {@code replicas} returns null for a shard not open on this node. */
  public SnapshotParticipant(
      Supplier<ClusterState> cluster,
      IntFunction<@Nullable ShardReplica> replicas,
      Leaders leaders,
      BooleanSupplier hasDiskSpace,
      Ticker ticker,
      Timers timers,
      Executor workers,
      LongSupplier randomIds) {
    this.cluster = cluster;
    this.replicas = replicas;
    this.leaders = leaders;
    this.ticker = ticker;
    this.timers = timers;
    this.workers = workers;
    this.randomIds = randomIds;
    this.scheduler = new KeyspaceScheduler(workers);
    this.readViews = new ReadViewTable(hasDiskSpace, ticker, timers, workers);
  }

  /** Returns the number of open views. */
  public int readViews() {
    return readViews.size();
  }

  public ReadViewTable table() {
    return readViews;
  }

  /** Returns the number of pauses that delayed an entry. */
  public long pauses() {
    return pauses.sum();
  }

  /** Returns calls that execute snapshot commands here, and pass all other commands on. */
  public ShardCalls orElse(ShardCalls others) {
    ShardCalls own = this;
    return new ShardCalls() {
      @Override
      public CompletionStage<WriteOutcome> call(int shard, Command command, long deadline) {
        return call(shard, command, deadline, Stages.NONE);
      }

      @Override
      public CompletionStage<WriteOutcome> call(
          int shard, Command command, long deadline, Stages stages) {
        return (command.hasSnapshot() ? own : others).call(shard, command, deadline, stages);
      }
    };
  }

  @Override
  public CompletionStage<WriteOutcome> call(int shard, Command command, long deadlineNanos) {
    SnapshotCommand message = command.getSnapshot();
    return execute(new ReadViewTable.Id(shard, message.getId()), message, deadlineNanos)
        .thenApply(reply -> WriteOutcome.newBuilder().setApplied(true).setSnapshot(reply).build());
  }

  private CompletionStage<SnapshotReply> execute(
      ReadViewTable.Id id, SnapshotCommand message, long deadlineNanos) {
    return switch (message.getKindCase()) {
      case TICK ->
          led(id.shard())
              .log()
              .tick(deadlineNanos, QueueLimit.NO_KEYSPACE)
              .thenApply(point -> DONE);
      case OPEN ->
          open(
              new ReadViewTable.Id(id.shard(), randomIds.getAsLong()),
              message.getOpen(),
              deadlineNanos);
      case CONFIRM -> confirm(id, deadlineNanos);
      case GET ->
          CompletableFuture.supplyAsync(
              () -> read(id, message, rows -> rows.get(message.getGet().getKeysList())),
              scheduler.of(message.getGet().getKeys(0).getKeyspaceIncarnation()));
      case SCAN ->
          CompletableFuture.supplyAsync(
              () -> read(id, message, rows -> rows.scan(message.getScan())),
              scheduler.of(message.getScan().getKeyspaceIncarnation()));
      case HOLD -> CompletableFuture.supplyAsync(() -> hold(id, message), Flushes.hereOr(workers));
      case RELEASE -> onWorker(() -> readViews.release(id));
      case KEEP -> onWorker(() -> readViews.keep(id));
      case ABANDON -> onWorker(() -> readViews.abandon(id.shard(), message.getAbandon()));
      case KIND_NOT_SET ->
          throw CapstanException.of(
              Failure.OPERATION_UNSUPPORTED, "unknown kind of snapshot command");
    };
  }

  private CompletionStage<SnapshotReply> onWorker(Runnable task) {
    return CompletableFuture.runAsync(task, Flushes.hereOr(workers)).thenApply(done -> DONE);
  }

  private ShardReplica led(int shard) {
    ShardReplica replica = replicas.apply(shard);
    if (replica == null) {
      throw CapstanException.of(Failure.NOT_A_REPLICA, "the shard is not open on the node");
    }
    leaders.requireLeading(shard);
    return replica;
  }

  private CompletionStage<SnapshotReply> open(
      ReadViewTable.Id id, SnapshotCommand.Open open, long deadlineNanos) {
    ShardReplica replica = led(id.shard());
    return replica
        .log()
        .readPoint(Level.LEVEL_EVENTUAL, 0, 0, deadlineNanos, QueueLimit.NO_KEYSPACE)
        .thenCompose(local -> awaitReady(replica, local, deadlineNanos))
        .thenComposeAsync(point -> openView(id, open, replica, point), Flushes.hereOr(workers));
  }

  /** Confirms a read before a term's first view, which must include all earlier terms' entries. */
  private static CompletionStage<ReadPoint> awaitReady(
      ShardReplica replica, ReadPoint local, long deadlineNanos) {
    ReadViews own = replica.rows().transactions().readViews();
    if (local.byLeader() && own.isReadyIn(local.term())) {
      return CompletableFuture.completedFuture(local);
    }
    return replica
        .log()
        .readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos, QueueLimit.NO_KEYSPACE)
        .thenApply(confirmed -> {
          own.markReadyIn(confirmed.term());
          return confirmed;
        });
  }

  private CompletionStage<SnapshotReply> openView(
      ReadViewTable.Id id, SnapshotCommand.Open open, ShardReplica replica, ReadPoint point) {
    ReadView.Mode mode = modeOf(open);
    return replica
        .rows()
        .openView(mode)
        .thenApplyAsync(
            readView -> {
              if (replica.rows().transactions().readViews().isPast(point.term())) {
                readView.close();
                throw StrongReads.leaderChanged(id.shard());
              }
              if (mode == ReadView.Mode.PAUSING) {
                readView.window().resumeAfter(Duration.ofMillis(open.getPauseMillis()), timers);
              }
              var entry =
                  new ReadViewTable.Entry(replica, readView, point.term(), ticker.nanos(), null);
              readViews.add(id, entry, READ_VIEW_LIFETIME);
              return describe(id, entry);
            },
            Flushes.hereOr(workers));
  }

  private static ReadView.Mode modeOf(SnapshotCommand.Open open) {
    if (open.getPivot()) {
      return ReadView.Mode.PIVOT;
    }
    return open.getPauseMillis() > 0 ? ReadView.Mode.PAUSING : ReadView.Mode.WATCHING;
  }

  private SnapshotReply describe(ReadViewTable.Id id, ReadViewTable.Entry entry) {
    ReadView readView = entry.readView();
    ShardTime time = ShardTime.of(readView.applied());
    return SnapshotReply.newBuilder()
        .setNode(leaders.self())
        .setTerm(entry.term())
        .setId(id.snapshot())
        .setTimeMillis(time.toWall(time.millis()))
        .addAllIntents(readView.intents().stream().map(Intent::getAttempt).toList())
        .addAllCommits(readView.commits())
        .build();
  }

  private CompletionStage<SnapshotReply> confirm(ReadViewTable.Id id, long deadlineNanos) {
    ReadViewTable.Entry entry = readViews.get(id);
    ViewWindow window = entry.readView().window();
    window.end();
    long backoffNanos = window.hasDelayed() ? chargePause(id, entry) : 0;
    return entry
        .replica()
        .log()
        .readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos, QueueLimit.NO_KEYSPACE)
        .thenApply(point -> {
          if (!point.byLeader() || point.term() != entry.term()) {
            throw StrongReads.leaderChanged(id.shard());
          }
          return SnapshotReply.newBuilder()
              .addAllDecided(window.decided())
              .setBackoffNanos(backoffNanos)
              .build();
        });
  }

  private long chargePause(ReadViewTable.Id id, ReadViewTable.Entry entry) {
    pauses.increment();
    long now = ticker.nanos();
    return budget.charge(id.shard(), now - entry.sinceNanos(), now);
  }

  private SnapshotReply read(
      ReadViewTable.Id id, SnapshotCommand message, Function<ViewRows, SnapshotReply> read) {
    ReadViewTable.Entry entry = readViews.get(id);
    if (!entry.readView().retain()) {
      throw ReadViewTable.expired(id);
    }
    try (ReadView readView = entry.readView()) {
      return read.apply(
          new ViewRows(
              entry.replica().shard(),
              cluster.get().layout().initialSlices(id.shard()),
              readView,
              Objects.requireNonNullElse(entry.held(), message.getDecisions())));
    } catch (StoreClosedException reopened) {
      readViews.release(id);
      throw ReadViewTable.expired(id);
    } catch (CapstanException refusal) {
      throw entry.held() != null && refusal.failure() == Failure.INDEX_BUILDING
          ? CapstanException.of(
              Failure.INDEX_BUILDING,
              "the index %s was not ready when the snapshot was taken; take a new snapshot once kv index list shows that it is ready"
                  .formatted(message.getScan().getIndex().getName()))
          : refusal;
    }
  }

  private SnapshotReply hold(ReadViewTable.Id id, SnapshotCommand message) {
    SnapshotCommand.Hold hold = message.getHold();
    ReadViewTable.Entry entry = readViews.get(id);
    return read(
        id,
        message,
        rows -> {
          SnapshotReply reply = rows.all(hold.getSlices());
          if (hold.getMillis() > 0 && ViewRows.isValid(reply) && entry.readView().retain()) {
            readViews.add(
                new ReadViewTable.Id(id.shard(), hold.getId()),
                entry.heldWith(message.getDecisions()),
                hold);
          }
          return reply;
        });
  }
}
