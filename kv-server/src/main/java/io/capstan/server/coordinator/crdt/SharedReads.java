package io.capstan.server.coordinator.crdt;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.QueuedRequest;
import io.capstan.server.eventual.quorum.InFlightRuns;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.LongPredicate;

/**
 * Batching of expensive reads: the requests that wait for one key share its next read. A request
 * never joins a read that has started, which could miss a write acknowledged before the request.
 * Thread-safe.
 *
 * <p>The next read starts when the previous ones have finished. So that a slow disk does not double
 * the latency, it also starts after a pause that grows with the number of reads in flight.
 */
final class SharedReads<K, V> {
  private static final long PAUSE_NANOS_PER_READ = Duration.ofMillis(100).toNanos();

  /** A read's maximum wait for memory. Its requests have their own, earlier deadlines. */
  private static final long ADMISSION_NANOS = Duration.ofDays(1).toNanos();

  private final BiFunction<K, EventualContext, CompletionStage<V>> reader;
  private final ReadResources resources;

  // Guarded by this, like the state of each key.
  private final Map<K, KeyState> keys = new HashMap<>();

  private record Member<V>(
      EventualContext context, CompletionStage<?> after, CompletableFuture<V> result) {}

  /** Creates an instance. The reader gets the context of the request with the latest deadline. */
  SharedReads(BiFunction<K, EventualContext, CompletionStage<V>> reader, ReadResources resources) {
    this.reader = reader;
    this.resources = resources;
  }

  /**
   * Returns the result of a read that starts after this call.
   *
   * @param after delays the result. The value stays charged to the budget until it is delivered
   */
  CompletionStage<V> read(K key, EventualContext context, CompletionStage<?> after) {
    Member<V> member = new Member<>(context, after, new CompletableFuture<>());
    KeyState state;
    boolean isNew;
    synchronized (this) {
      isNew = !keys.containsKey(key);
      state = keys.computeIfAbsent(key, unused -> new KeyState(key, context.incarnation()));
      state.waiting.add(member);
    }
    if (isNew) {
      resources.timers().add(state);
    }
    resources
        .timers()
        .add(
            new QueuedRequest<>(
                member.result(), context.request().deadlineNanos(), SharedReads::timeout));
    state.sweep(resources.ticker().nanos());
    return member.result();
  }

  private static CapstanException timeout() {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the replicas of the key did not return its state before the deadline; try again");
  }

  private final class KeyState implements InFlightRuns.Run {
    final List<Member<V>> waiting = new ArrayList<>();
    private final K key;
    private final int keyspace;
    private final Executor workers;
    private boolean scheduled;
    private int running;
    private long startedNanos;
    private volatile boolean ended;

    KeyState(K key, int keyspace) {
      this.key = key;
      this.keyspace = keyspace;
      this.workers = resources.workers().of(keyspace);
    }

    @Override
    public boolean hasEnded() {
      return ended;
    }

    /** Schedules the next read if it is due. */
    @Override
    public void sweep(long nowNanos) {
      synchronized (SharedReads.this) {
        boolean pausing = running > 0 && nowNanos - startedNanos < running * PAUSE_NANOS_PER_READ;
        if (scheduled || pausing || waiting.isEmpty()) {
          return;
        }
        scheduled = true;
      }
      workers.execute(() -> {
        Futures.reportFailure(
            resources.budget().admit(keyspace, 0, nowNanos + ADMISSION_NANOS, this::start));
      });
    }

    private CompletionStage<Void> start(LongPredicate memory) {
      List<Member<V>> members = take();
      if (members.isEmpty()) {
        finish();
        return CompletableFuture.completedFuture(null);
      }
      long now = resources.ticker().nanos();
      Member<V> latest =
          Collections.max(
              members,
              Comparator.comparingLong(member -> member.context().request().deadlineNanos() - now));
      CompletableFuture<V> read =
          CompletableFuture.completedFuture(latest.context().charging(memory))
              .thenCompose(context -> reader.apply(key, context))
              .whenComplete((value, failure) -> finish());
      return CompletableFuture.allOf(
          members.stream().map(member -> deliver(read, member)).toArray(CompletableFuture[]::new));
    }

    private List<Member<V>> take() {
      synchronized (SharedReads.this) {
        List<Member<V>> members =
            waiting.stream().filter(member -> !member.result().isDone()).toList();
        waiting.clear();
        scheduled = false;
        running++;
        startedNanos = resources.ticker().nanos();
        return members;
      }
    }

    /** Continues a request in a task of its own, because its work grows with the value. */
    private CompletableFuture<Boolean> deliver(CompletableFuture<V> read, Member<V> member) {
      return read.thenCombine(member.after(), (value, unused) -> value)
          .handleAsync(
              (value, failure) ->
                  failure == null
                      ? member.result().complete(value)
                      : member.result().completeExceptionally(failure),
              workers);
    }

    private void finish() {
      synchronized (SharedReads.this) {
        if (--running == 0 && waiting.isEmpty()) {
          keys.remove(key);
          ended = true;
        }
      }
      sweep(resources.ticker().nanos());
    }
  }
}
