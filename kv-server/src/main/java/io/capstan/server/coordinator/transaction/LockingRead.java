package io.capstan.server.coordinator.transaction;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Futures;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.request.Reservations;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.v1.Reserve;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The coordinator's side of a locking read (protocols/transactions.md R26).
 *
 * <p>Shards are reserved in id order, which prevents deadlock. Each shard also reserves the keys of
 * the later ones in its own queue. Rivals therefore wait in the first shard that they share, and at
 * most one of them holds that shard's keys while it waits in another.
 */
final class LockingRead {
  /** The outcome of a request whose turn has not come. */
  static final WriteOutcome NOT_YET = WriteOutcome.newBuilder().setNumber(1).build();

  private static final int LEASE_MILLIS_MIN = 250;
  private static final Duration LEASE_PER_LATER_SHARD = Duration.ofMillis(50);
  private static final int AGE_MILLIS_MAX = 600_000;

  /** The priority of a request that already holds keys, and so makes others wait. */
  private static final int HEAD_START_MILLIS = 500;

  /** The limit on the values in a response, many of which can be waiting for a later shard. */
  private static final int VALUE_BYTES_MAX = 16 << 10;

  private static final long RELEASE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Plan plan;
  private final Reserve request;
  private final ShardCalls shards;
  private final Ticker ticker;
  private final long startNanos;
  private final long laterShardMillis;
  private final List<Integer> order;
  private final Set<Integer> exclusive;

  LockingRead(Plan plan, Reserve request, ShardCalls shards, RoundTrips roundTrips, Ticker ticker) {
    this.laterShardMillis = roundTrips.extend(LEASE_PER_LATER_SHARD, 2).toMillis();
    this.plan = plan;
    this.request = request;
    this.shards = shards;
    this.ticker = ticker;
    this.startNanos = ticker.nanos();
    this.order = List.copyOf(plan.stepsByShard().keySet());
    this.exclusive = Set.copyOf(request.getExclusiveList());
  }

  /** Ends a reservation in the given shards. Its lease makes up for a lost command. */
  static void release(long id, Collection<Integer> held, ShardCalls shards, Ticker ticker) {
    Command command =
        Command.newBuilder()
            .setReservation(id)
            .setTransaction(TransactionCommand.newBuilder().setUnreserve(true))
            .build();
    for (int shard : held) {
      Futures.ignoreFailure(
          CompletableFuture.completedFuture(command)
              .thenCompose(sent -> shards.call(shard, sent, ticker.nanos() + RELEASE_NANOS)));
    }
  }

  /** Returns the rows, or an outcome that is not applied, in which case nothing stays reserved. */
  CompletionStage<WriteOutcome> run(long deadlineNanos) {
    return from(0, Steps.NONE_YET, deadlineNanos);
  }

  private CompletionStage<WriteOutcome> from(int next, WriteOutcome rows, long deadlineNanos) {
    if (next == order.size() || !rows.getApplied()) {
      return CompletableFuture.completedFuture(rows);
    }
    int shard = order.get(next);
    return CompletableFuture.completedFuture(command(next))
        .thenCompose(command -> shards.call(shard, command, deadlineNanos))
        .whenComplete((part, failure) -> {
          if (failure != null || !part.getApplied()) {
            release(request.getId(), order.subList(0, next + 1), shards, ticker);
          }
        })
        .thenCompose(part -> from(next + 1, merge(rows, shard, part), deadlineNanos));
  }

  private WriteOutcome merge(WriteOutcome rows, int shard, WriteOutcome part) {
    return part.getApplied()
        ? Steps.merge(rows, plan.steps(shard), part).toBuilder()
            .setNumber(rows.getNumber() | part.getNumber())
            .build()
        : part;
  }

  private Command command(int next) {
    TransactionCommand.Builder message = TransactionCommand.newBuilder().setReserve(terms(next));
    Set<Integer> added = new HashSet<>(); // a range is a step of several shards
    for (int shard : order.subList(next, order.size())) {
      for (TransactionStep step : plan.steps(shard)) {
        if (added.add(step.getPosition()) || shard == order.get(next)) {
          message.addSteps(withLockMode(step));
        }
      }
    }
    return Command.newBuilder().setReservation(request.getId()).setTransaction(message).build();
  }

  /** A delete stands for any write, since only the step's lock matters. */
  private TransactionStep withLockMode(TransactionStep step) {
    return exclusive.contains(step.getPosition())
        ? step.toBuilder().setWrite(step.getWrite().toBuilder().setDelete(true)).build()
        : step;
  }

  private TransactionCommand.Reserve.Builder terms(int next) {
    long age =
        Math.min(AGE_MILLIS_MAX, Integer.toUnsignedLong(request.getAgeMillis()))
            + TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - startNanos)
            + (next == 0 ? 0 : HEAD_START_MILLIS);
    long lease =
        Math.max(LEASE_MILLIS_MIN, Integer.toUnsignedLong(request.getLeaseMillis()))
            + laterShardMillis * (order.size() - 1L - next);
    return TransactionCommand.Reserve.newBuilder()
        .setAgeMillis((int) age)
        .setLeaseMillis((int) Math.min(lease, Reservations.LEASE_MAX.toMillis()))
        .setBlocksWrites(request.getBlocksWrites())
        .setOwnSteps(plan.steps(order.get(next)).size())
        .setValueBytes(VALUE_BYTES_MAX / order.size());
  }
}
