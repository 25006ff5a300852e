package io.capstan.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A client's running totals for CRDT counters. Each total has one write in flight, which covers all
 * additions that waited for it. Additions in different sessions or with different quorums use
 * separate totals while they overlap. Thread-safe.
 */
final class RunningTotals {
  private final InstantSource clock;

  @GuardedBy("this")
  private final Map<Counter, List<Lane>> lanes = new LinkedHashMap<>(16, 0.75f, true);

  private record Counter(String keyspace, ByteString key) {}

  private record Addition(
      CrdtRow counter, long delta, Duration lease, CompletableFuture<Void> promise) {}

  /** A running total and the additions that wait for it. Guarded by the enclosing instance. */
  private static final class Lane {
    final RunningTotal total = new RunningTotal();
    List<Addition> waiting = new ArrayList<>();
    boolean isSending;
    @Nullable AsyncKeyspace user;

    /** An addition of unknown outcome reserves the total for the next one from the same user. */
    boolean isFree(long nowMillis) {
      return !isSending && !total.isUncertain(nowMillis);
    }
  }

  RunningTotals(InstantSource clock) {
    this.clock = clock;
  }

  CompletionStage<Void> add(CrdtRow counter, long delta, Duration lease) {
    Addition addition = new Addition(counter, delta, lease, new CompletableFuture<>());
    Lane lane;
    synchronized (this) {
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
  private Lane lane(CrdtRow counter) {
    AsyncKeyspace user = counter.rows();
    long now = clock.millis();
    List<Lane> all =
        lanes.computeIfAbsent(
            new Counter(user.name(), counter.key().key()), unused -> new ArrayList<>(1));
    Lane lane =
        all.stream()
            .filter(each -> each.user != null && each.user.writesLike(user))
            .findFirst()
            .or(() -> all.stream().filter(each -> each.isFree(now)).findFirst())
            .orElseGet(
                () -> {
                  all.add(new Lane());
                  return all.get(all.size() - 1);
                });
    lane.user = user;
    return lane;
  }

  /** Coalesces the pending additions into one write, and repeats until none are left. */
  private void send(Lane lane) {
    for (List<Addition> next = take(lane); !next.isEmpty(); next = take(lane)) {
      CompletableFuture<Void> written = write(lane.total, next).toCompletableFuture();
      if (!written.isDone()) {
        var unused = written.thenRun(() -> send(lane));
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
      while (lanes.size() > CrdtWriter.REMEMBERED_MAX && eldest.hasNext()) {
        if (eldest.next().stream().allMatch(each -> each.isFree(now))) {
          eldest.remove();
        }
      }
    }
    return taken;
  }

  /** Writes the new total. Failures go to the additions' futures, not the returned stage. */
  private CompletionStage<Void> write(RunningTotal total, List<Addition> additions) {
    Addition first = additions.get(0);
    return first
        .counter()
        .rows()
        .view()
        .thenCompose(
            view -> {
              long now = clock.millis();
              long sum = total.resume(first.counter(), view, now);
              for (Addition addition : additions) {
                try {
                  sum = Math.addExact(sum, addition.delta());
                } catch (ArithmeticException e) {
                  end(
                      addition,
                      CapstanException.of(
                          Failure.LIMIT_EXCEEDED,
                          "the counter would overflow the range -2^63 to 2^63-1"));
                }
              }
              return total.write(first.counter(), sum, now, first.lease());
            })
        .handle(
            (done, failure) -> {
              additions.forEach(addition -> end(addition, failure));
              return null;
            });
  }

  /** Completes an addition. A failure has no retry handle, as later writes replace the total. */
  private static void end(Addition addition, @Nullable Throwable failure) {
    if (failure == null) {
      addition.promise().complete(null);
    } else {
      CapstanException cause = CapstanException.from(failure);
      addition
          .promise()
          .completeExceptionally(CapstanException.of(cause.failure(), cause.error().getMessage()));
    }
  }
}
