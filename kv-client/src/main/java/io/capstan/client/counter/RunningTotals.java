package io.capstan.client.counter;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.capstan.client.counter.CounterBatch.Addition;
import io.capstan.client.routing.ClusterView;
import io.capstan.crdt.EntryIds;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client's running totals for CRDT counters. Each total has one write in flight, which covers all
 * additions that waited for it. Additions in different sessions or with different quorums use
 * separate totals while they overlap. Thread-safe.
 *
 * <p>A waiting addition needs no timer: the write ahead of it has the same timeout, counted from an
 * earlier call.
 */
public final class RunningTotals {
  private static final CompletionStage<Void> DONE = CompletableFuture.allOf();
  private static final long SWEEP_MILLIS = 10;
  private static final long WRITE_NANOS_MIN = Duration.ofMillis(1).toNanos();

  private final InstantSource clock;
  private final Ticker ticker;
  private final Set<CounterBatch> sharedWrites = ConcurrentHashMap.newKeySet();
  private final Sweeper sweeper;

  @GuardedBy("this")
  private final Map<Counter, List<Lane>> lanes = new LinkedHashMap<>(16, 0.75f, true);

  private record Counter(String keyspace, ByteString key) {}

  /** A running total and the additions that wait for it. Guarded by the enclosing instance. */
  private static final class Lane {
    final RunningTotal total = new RunningTotal();
    List<Addition> waiting = new ArrayList<>();
    boolean isSending;
    @Nullable CounterRow user;

    /** An addition of unknown outcome reserves the total for the next one from the same user. */
    boolean isFree(long nowMillis) {
      return !isSending && !total.isUncertain(nowMillis);
    }
  }

  public RunningTotals(InstantSource clock, Ticker ticker, Timers timers) {
    this.clock = clock;
    this.ticker = ticker;
    this.sweeper =
        new Sweeper(
            timers,
            SWEEP_MILLIS,
            () -> !sharedWrites.isEmpty(),
            () -> sharedWrites.forEach(batch -> batch.expire(ticker.nanos())));
  }

  public CompletionStage<Void> add(CounterRow counter, long delta, Duration lease) {
    Addition addition;
    Lane lane;
    synchronized (this) {
      long deadline = ticker.nanos() + counter.deadline().toNanos();
      addition = new Addition(counter, delta, lease, deadline, new CompletableFuture<>());
      lane = lane(counter);
      lane.waiting.add(addition);
      if (lane.isSending) {
        return addition.promise();
      }
      lane.isSending = true;
    }
    send(lane);
    return addition.promise();
  }

  @GuardedBy("this")
  private Lane lane(CounterRow counter) {

    long now = clock.millis();
    List<Lane> all =
        lanes.computeIfAbsent(
            new Counter(counter.keyspace(), counter.key()), unused -> new ArrayList<>(1));
    Lane lane =
        all.stream()
            .filter(each -> each.user != null && each.user.writesLike(counter))
            .findFirst()
            .or(() -> all.stream().filter(each -> each.isFree(now)).findFirst())
            .orElseGet(() -> {
              all.add(new Lane());
              return all.get(all.size() - 1);
            });
    lane.user = counter;
    return lane;
  }

  /** Coalesces the pending additions into one write, and repeats until none are left. */
  private void send(Lane lane) {
    for (List<Addition> next = take(lane); !next.isEmpty(); next = take(lane)) {
      CompletableFuture<Void> written = write(lane.total, next).toCompletableFuture();
      if (!written.isDone()) {
        Futures.reportFailure(written.thenRun(() -> send(lane)));
        return;
      }
    }
  }

  private synchronized List<Addition> take(Lane lane) {
    List<Addition> taken = lane.waiting;
    lane.waiting = new ArrayList<>();
    if (taken.isEmpty()) {
      long now = clock.millis();
      lane.isSending = false;
      lane.user = lane.isFree(now) ? null : lane.user;
      Iterator<List<Lane>> eldest = lanes.values().iterator();
      while (lanes.size() > EntryIds.REMEMBERED_MAX && eldest.hasNext()) {
        if (eldest.next().stream().allMatch(each -> each.isFree(now))) {
          eldest.remove();
        }
      }
    }
    return taken;
  }

  /** Writes the new total. Failures go to the additions' futures, not the returned stage. */
  private CompletionStage<Void> write(RunningTotal total, List<Addition> additions) {
    return additions
        .get(0)
        .counter()
        .view()
        .thenCompose(view -> write(total, additions, view))
        .exceptionally(failure -> {
          additions.forEach(addition -> addition.complete(failure));
          return null;
        });
  }

  private CompletionStage<Void> write(
      RunningTotal total, List<Addition> additions, ClusterView view) {
    Addition first = additions.get(0);
    long nowMillis = clock.millis();
    long nowNanos = ticker.nanos();
    long sum = total.resume(first.counter(), view, nowMillis);
    long timeoutNanos = 0;
    CounterBatch batch = new CounterBatch();
    for (Addition addition : additions) {
      if (addition.deadlineNanos() - nowNanos <= 0) {
        addition.fail(
            Failure.UNAVAILABLE,
            "the addition was not sent, because an earlier write of the counter lasted until its deadline; try again");
        continue;
      }
      try {
        sum = Math.addExact(sum, addition.delta());
        batch.add(addition, sum);
        timeoutNanos = Math.max(WRITE_NANOS_MIN, addition.deadlineNanos() - nowNanos);
      } catch (ArithmeticException e) {
        addition.fail(
            Failure.LIMIT_EXCEEDED, "the counter would overflow the range -2^63 to 2^63-1");
      }
    }
    if (timeoutNanos == 0) {
      return CompletableFuture.completedFuture(null);
    }

    // The total includes earlier additions, which must not reach a recreated keyspace.
    int incarnation = incarnation(first.counter(), view);
    CounterRow counter = first.counter().confinedTo(incarnation, Duration.ofNanos(timeoutNanos));
    CompletionStage<?> written = total.write(counter, sum, batch, nowMillis, first.lease());
    if (additions.size() > 1) {
      sharedWrites.add(batch);
      sweeper.soon();
    }
    return written
        .handle((done, failure) -> {
          sharedWrites.remove(batch);
          if (failure != null
              && CapstanException.from(failure).failure() == Failure.KEYSPACE_GONE) {
            return startOver(total, additions, incarnation, failure);
          }
          batch.complete(failure);
          return DONE;
        })
        .thenCompose(Function.identity());
  }

  /** Repeats refused additions with a new total, if the view shows another incarnation. */
  private CompletionStage<Void> startOver(
      RunningTotal total, List<Addition> additions, int dropped, Throwable refusal) {
    CounterRow counter = additions.get(0).counter();
    List<Addition> pending = additions.stream().filter(each -> !each.promise().isDone()).toList();
    return counter
        .view()
        .thenCompose(view ->
            pending.isEmpty() || incarnation(counter, view) == dropped
                ? CompletableFuture.failedFuture(refusal)
                : write(total, pending, view));
  }

  private static int incarnation(CounterRow counter, ClusterView view) {
    return view.keyspace(counter.keyspace()).map(known -> known.getIncarnation()).orElse(0);
  }
}
