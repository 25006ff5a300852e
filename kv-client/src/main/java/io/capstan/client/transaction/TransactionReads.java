package io.capstan.client.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.util.Stages;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.v1.GetResult;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The source of one attempt's stored rows: the shards' leaders, or a held snapshot. Thread-safe.
 */
final class TransactionReads {
  private static final int HELD = 0;
  private static final long HOLD_MILLIS_MAX = TimeUnit.HOURS.toMillis(24);
  private static final ByteString ANY_KEY = ByteString.copyFrom(new byte[1]);

  /** A response, with its snapshot number in the sense of {@link ReadSet}. */
  record Read<T>(T result, int snapshot) {
    <R> Read<R> map(Function<T, R> convert) {
      return new Read<>(convert.apply(result), snapshot);
    }
  }

  private record Hold(ByteString id, List<String> keyspaces) {}

  private final TransactionCalls calls;
  private final boolean mayBeStale;
  private final AtomicInteger snapshots = new AtomicInteger(HELD);
  private final AtomicReference<@Nullable Hold> hold = new AtomicReference<>();
  private volatile boolean released;

  /** Creates a source. With {@code mayBeStale}, single gets skip the leadership confirmation. */
  TransactionReads(TransactionCalls calls, boolean mayBeStale) {
    this.calls = calls;
    this.mayBeStale = mayBeStale;
  }

  /** Reads distinct keys at one point in time. */
  CompletableFuture<Read<Map<TransactionKey, GetResult>>> fetch(List<TransactionKey> keys) {
    return keys.size() == 1 && hold.get() == null
        ? get(keys.get(0))
        : read(gets(keys)).thenApply(read -> read.map(result -> rows(keys, result)));
  }

  CompletableFuture<Read<ScanResult>> page(Transact.Step scan) {
    return read(Transact.newBuilder().addSteps(scan).build())
        .thenApply(read -> read.map(result -> result.getResults(0).getPage()));
  }

  /**
   * Reads keys in parallel, each at its own point in time, for a writer, which is validated anyway.
   */
  CompletableFuture<List<Read<Map<TransactionKey, GetResult>>>> prefetchEach(
      List<TransactionKey> keys) {
    return Stages.allOf(keys.stream().map(this::get).toList());
  }

  /**
   * Reads keys from one snapshot. If that is held for later reads, a reader cannot conflict. A hold
   * needs every shard and a finished upgrade; without one, only these keys are consistent.
   *
   * @param holds false to hold the snapshot only if the rows exceed one response
   */
  CompletableFuture<List<Read<Map<TransactionKey, GetResult>>>> prefetchSnapshot(
      List<TransactionKey> keys, boolean holds) {
    return (holds ? tryHold() : CompletableFuture.allOf())
        .thenCompose(
            tried -> keys.isEmpty() ? completedFuture(List.of()) : fetchIfSmall(keys, holds));
  }

  private CompletableFuture<List<Read<Map<TransactionKey, GetResult>>>> fetchIfSmall(
      List<TransactionKey> keys, boolean triedHold) {
    return fetch(keys)
        .thenApply(List::of)
        .exceptionallyCompose(failure -> {
          if (!isTooLarge(failure)) {
            return failedFuture(failure);
          }
          return (triedHold ? CompletableFuture.allOf() : tryHold())
              .thenCompose(
                  tried -> hold.get() == null ? prefetchEach(keys) : completedFuture(List.of()));
        });
  }

  private CompletableFuture<?> tryHold() {
    if (!calls.isEnabled(Feature.SNAPSHOT_READS)) {
      return CompletableFuture.allOf();
    }
    List<String> keyspaces = calls.keyspaces();
    long millis = Math.min(TimeUnit.NANOSECONDS.toMillis(calls.leftNanos()) + 1, HOLD_MILLIS_MAX);
    long id = calls.randomId();
    var request = naming(keyspaces).setHoldMillis((int) millis).setProvisional(true).setHoldId(id);
    return calls
        .send(request.build(), nanosBeforeFallback())
        .handle((result, failure) -> {
          if (failure == null && !result.getSnapshot().isEmpty()) {
            hold.set(new Hold(result.getSnapshot(), keyspaces));
          } else if (calls.isEnabled(Feature.PROVISIONAL_SNAPSHOTS)) {
            calls.sendAndForget(naming(keyspaces).setHoldId(id).setRelease(true).build());
          }
          if (released) {
            release();
          }
          return true;
        });
  }

  /** Releases what this attempt holds in the cluster, including a hold that is still in flight. */
  void release() {
    released = true;
    Hold held = hold.getAndSet(null);
    if (held != null) {
      calls.sendAndForget(naming(held.keyspaces).setSnapshot(held.id).setRelease(true).build());
    }
  }

  private CompletableFuture<Read<TransactResult>> read(Transact request) {
    Hold held = hold.get();
    if (held == null
        || !request.getStepsList().stream()
            .allMatch(step -> held.keyspaces.contains(step.getKeyspace()))) {
      return calls
          .send(request)
          .thenApply(result -> new Read<>(result, snapshots.incrementAndGet()));
    }
    return calls
        .send(request.toBuilder().setSnapshot(held.id).build(), nanosBeforeFallback())
        .thenApply(result -> {
          if (!result.getSnapshot().isEmpty()) { // this read has confirmed the snapshot
            hold.compareAndSet(held, new Hold(result.getSnapshot(), held.keyspaces));
          }
          return new Read<>(result, HELD);
        })
        .exceptionallyCompose(failure -> {
          if (isTooLarge(failure)) {
            return failedFuture(failure);
          }
          // The snapshot or one of its nodes is gone, but other replicas have the rows.
          release();
          return read(request);
        });
  }

  private long nanosBeforeFallback() {
    return calls.leftNanos() / 3 + 1;
  }

  private CompletableFuture<Read<Map<TransactionKey, GetResult>>> get(TransactionKey key) {
    int snapshot = mayBeStale ? ReadSet.UNCONFIRMED : snapshots.incrementAndGet();
    return calls.get(key, mayBeStale).thenApply(row -> new Read<>(Map.of(key, row), snapshot));
  }

  private static boolean isTooLarge(Throwable failure) {
    return CapstanException.from(failure).failure() == Failure.LIMIT_EXCEEDED;
  }

  /** Returns a request whose steps only select keyspaces. */
  private static Transact.Builder naming(List<String> keyspaces) {
    return gets(keyspaces.stream().map(name -> new TransactionKey(name, ANY_KEY)).toList())
        .toBuilder();
  }

  private static Transact gets(List<TransactionKey> keys) {
    return Transact.newBuilder()
        .addAllSteps(keys.stream().map(TransactionKey::get).toList())
        .build();
  }

  private static Map<TransactionKey, GetResult> rows(
      List<TransactionKey> keys, TransactResult result) {
    Map<TransactionKey, GetResult> rows = new LinkedHashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      rows.put(keys.get(i), result.getResults(i).getRow());
    }
    return rows;
  }
}
