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
import io.capstan.server.scheduling.KeyspaceScheduler;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.strong.apply.Pin;
import io.capstan.server.strong.apply.PinWindow;
import io.capstan.server.strong.apply.Pins;
import io.capstan.server.strong.request.ReadPoint;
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
  /** The time after which a pin that is not held is closed, in case its release is lost. */
  private static final Duration PIN_LIFETIME = Duration.ofSeconds(10);

  private static final SnapshotReply DONE = SnapshotReply.getDefaultInstance();

  private final Supplier<ClusterState> cluster;
  private final IntFunction<@Nullable ShardReplica> replicas;
  private final Leaders leaders;
  private final Ticker ticker;
  private final Timers timers;
  private final Executor workers;
  private final LongSupplier randomIds;
  private final KeyspaceScheduler turns;
  private final PinTable pins;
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
    this.turns = new KeyspaceScheduler(workers);
    this.pins = new PinTable(hasDiskSpace, ticker, timers, workers);
  }

  /** Returns the number of open pins. */
  public int pins() {
    return pins.size();
  }

  public PinTable table() {
    return pins;
  }

  /** Returns the number of pauses that delayed an entry. */
  public long pauses() {
    return pauses.sum();
  }

  /** Returns calls that execute snapshot commands here, and pass all other commands on. */
  public ShardCalls orElse(ShardCalls others) {
    return (shard, command, deadline) ->
        (command.hasSnapshot() ? this : others).call(shard, command, deadline);
  }

  @Override
  public CompletionStage<WriteOutcome> call(int shard, Command command, long deadlineNanos) {
    SnapshotCommand message = command.getSnapshot();
    return execute(new PinTable.Id(shard, message.getId()), message, deadlineNanos)
        .thenApply(reply -> WriteOutcome.newBuilder().setApplied(true).setSnapshot(reply).build());
  }

  private CompletionStage<SnapshotReply> execute(
      PinTable.Id id, SnapshotCommand message, long deadlineNanos) {
    return switch (message.getKindCase()) {
      case TICK -> led(id.shard()).log().tick(deadlineNanos).thenApply(point -> DONE);
      case OPEN ->
          open(
              new PinTable.Id(id.shard(), randomIds.getAsLong()), message.getOpen(), deadlineNanos);
      case CONFIRM -> confirm(id, deadlineNanos);
      case GET ->
          CompletableFuture.supplyAsync(
              () -> read(id, message, rows -> rows.get(message.getGet().getKeysList())),
              turns.of(message.getGet().getKeys(0).getKeyspaceIncarnation()));
      case SCAN ->
          CompletableFuture.supplyAsync(
              () -> read(id, message, rows -> rows.scan(message.getScan())),
              turns.of(message.getScan().getKeyspaceIncarnation()));
      case HOLD -> CompletableFuture.supplyAsync(() -> hold(id, message), Flushes.hereOr(workers));
      case RELEASE -> onWorker(() -> pins.release(id));
      case KEEP -> onWorker(() -> pins.keep(id));
      case ABANDON -> onWorker(() -> pins.abandon(id.shard(), message.getAbandon()));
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
      PinTable.Id id, SnapshotCommand.Open open, long deadlineNanos) {
    ShardReplica replica = led(id.shard());
    return replica
        .log()
        .readPoint(Level.LEVEL_EVENTUAL, 0, 0, deadlineNanos)
        .thenCompose(local -> awaitReady(replica, local, deadlineNanos))
        .thenComposeAsync(point -> pin(id, open, replica, point), Flushes.hereOr(workers));
  }

  /** Confirms a read before a term's first pin, which must include all earlier terms' entries. */
  private static CompletionStage<ReadPoint> awaitReady(
      ShardReplica replica, ReadPoint local, long deadlineNanos) {
    Pins own = replica.rows().transactions().pins();
    if (local.byLeader() && own.isReadyIn(local.term())) {
      return CompletableFuture.completedFuture(local);
    }
    return replica
        .log()
        .readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos)
        .thenApply(
            confirmed -> {
              own.markReadyIn(confirmed.term());
              return confirmed;
            });
  }

  private CompletionStage<SnapshotReply> pin(
      PinTable.Id id, SnapshotCommand.Open open, ShardReplica replica, ReadPoint point) {
    Pin.Mode mode = modeOf(open);
    return replica
        .rows()
        .pin(mode)
        .thenApplyAsync(
            pin -> {
              if (replica.rows().transactions().pins().isPast(point.term())) {
                pin.close();
                throw StrongReads.leaderChanged(id.shard());
              }
              if (mode == Pin.Mode.PAUSING) {
                pin.window().resumeAfter(Duration.ofMillis(open.getPauseMillis()), timers);
              }
              var entry = new PinTable.Entry(replica, pin, point.term(), ticker.nanos(), null);
              pins.add(id, entry, PIN_LIFETIME);
              return describe(id, entry);
            },
            Flushes.hereOr(workers));
  }

  private static Pin.Mode modeOf(SnapshotCommand.Open open) {
    if (open.getPivot()) {
      return Pin.Mode.PIVOT;
    }
    return open.getPauseMillis() > 0 ? Pin.Mode.PAUSING : Pin.Mode.WATCHING;
  }

  private SnapshotReply describe(PinTable.Id id, PinTable.Entry entry) {
    Pin pin = entry.pin();
    ShardTime time = ShardTime.of(pin.applied());
    return SnapshotReply.newBuilder()
        .setNode(leaders.self())
        .setTerm(entry.term())
        .setId(id.snapshot())
        .setTimeMillis(time.toWall(time.millis()))
        .addAllIntents(pin.intents().stream().map(Intent::getAttempt).toList())
        .addAllCommits(pin.commits())
        .build();
  }

  private CompletionStage<SnapshotReply> confirm(PinTable.Id id, long deadlineNanos) {
    PinTable.Entry entry = pins.get(id);
    PinWindow window = entry.pin().window();
    window.end();
    long backoffNanos = window.hasDelayed() ? chargePause(id, entry) : 0;
    return entry
        .replica()
        .log()
        .readPoint(Level.LEVEL_STRONG, 0, 0, deadlineNanos)
        .thenApply(
            point -> {
              if (!point.byLeader() || point.term() != entry.term()) {
                throw StrongReads.leaderChanged(id.shard());
              }
              return SnapshotReply.newBuilder()
                  .addAllDecided(window.decided())
                  .setBackoffNanos(backoffNanos)
                  .build();
            });
  }

  private long chargePause(PinTable.Id id, PinTable.Entry entry) {
    pauses.increment();
    long now = ticker.nanos();
    return budget.charge(id.shard(), now - entry.sinceNanos(), now);
  }

  private SnapshotReply read(
      PinTable.Id id, SnapshotCommand message, Function<PinnedRows, SnapshotReply> read) {
    PinTable.Entry entry = pins.get(id);
    if (!entry.pin().retain()) {
      throw PinTable.expired(id);
    }
    try (Pin pin = entry.pin()) {
      return read.apply(
          new PinnedRows(
              entry.replica().shard(),
              cluster.get().layout().initialSlices(id.shard()),
              pin,
              Objects.requireNonNullElse(entry.held(), message.getDecisions())));
    } catch (StoreClosedException reopened) {
      pins.release(id);
      throw PinTable.expired(id);
    }
  }

  private SnapshotReply hold(PinTable.Id id, SnapshotCommand message) {
    SnapshotCommand.Hold hold = message.getHold();
    PinTable.Entry entry = pins.get(id);
    return read(
        id,
        message,
        rows -> {
          SnapshotReply reply = rows.all(hold.getSlices());
          if (hold.getMillis() > 0 && PinnedRows.isValid(reply) && entry.pin().retain()) {
            pins.add(
                new PinTable.Id(id.shard(), hold.getId()),
                entry.heldWith(message.getDecisions()),
                hold);
          }
          return reply;
        });
  }
}
