package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.limits.Limits;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Operation;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The writes that keep a row's expiry or set it to an instant, whatever the client's clock reads.
 * Callers must not modify the arrays that they pass. Thread-safe.
 *
 * @param stampClock the clock of the client's stamps, from which a TTL counts in EVENTUAL keyspaces
 */
record ExpiryCalls(FreshViews fresh, ClusterTime time, InstantSource stampClock, Ticker ticker) {
  private static final Duration SHORTEST = Duration.ofMillis(1);

  CompletionStage<InstantSource> clusterClock(AsyncKeyspace rows) {
    long end = end(rows);
    return rows.view().thenCompose(view -> time.clock(end));
  }

  CompletionStage<Answer<WriteResult.Put>> putUntil(
      AsyncKeyspace rows, byte[] key, byte[] value, Instant expiry) {
    long end = end(rows);
    return rows.view()
        .thenCompose(
            view ->
                view.isEventual(rows.name())
                    ? CompletableFuture.completedFuture(stampClock)
                    : time.clock(end))
        .thenCompose(
            clock ->
                until(end, rows)
                    .put(key, value, positive(Duration.between(clock.instant(), expiry))));
  }

  CompletionStage<Answer<WriteResult.Put>> putKeeping(
      AsyncKeyspace rows, byte[] key, ByteString value, Duration ttl) {
    return ifSupported(
        rows,
        ready ->
            ready.keyed(
                key,
                k ->
                    Operation.newBuilder()
                        .setPut(Operations.putKeepingExpiry(k, value, ttl))
                        .build(),
                outcome -> Results.put(outcome.getPut())));
  }

  CompletionStage<Answer<CasOutcome>> compareAndSetKeeping(
      AsyncKeyspace rows, byte[] key, Expected expected, ByteString value, Duration ttl) {
    return ifSupported(
        rows,
        ready ->
            ready.keyed(
                key,
                k -> Operations.compareAndSetKeepingExpiry(k, expected, value, ttl),
                outcome -> Results.cas(outcome.getCompareAndSet())));
  }

  CompletionStage<Answer<CasOutcome>> replace(
      AsyncKeyspace rows, byte[] key, Value current, ByteString value) {
    long end = end(rows);
    Expected unchanged = Expected.version(current.version());
    return rows.view()
        .thenCompose(
            view ->
                isSupported(view)
                    ? compareAndSetKeeping(until(end, rows), key, unchanged, value, Duration.ZERO)
                    : remainingTtl(current.expiresAt(), end)
                        .thenCompose(
                            ttl ->
                                until(end, rows)
                                    .compareAndSetOrGet(key, unchanged, value.toByteArray(), ttl)));
  }

  private CompletionStage<Duration> remainingTtl(Optional<Instant> expiry, long endNanos) {
    return expiry.isEmpty()
        ? CompletableFuture.completedFuture(Duration.ZERO)
        : time.clock(endNanos)
            .thenApply(clock -> expiry.get().toEpochMilli() - clock.millis())
            .thenApply(left -> positive(Duration.ofMillis(Math.min(left, Limits.TTL_MILLIS_MAX))));
  }

  /** Runs a write unless a node might ignore its {@code keep_expiry}, and so remove the expiry. */
  private <T> CompletionStage<T> ifSupported(
      AsyncKeyspace rows, Function<AsyncKeyspace, CompletionStage<T>> write) {
    long end = end(rows);
    return rows.view()
        .thenCompose(
            cached ->
                isSupported(cached)
                    ? CompletableFuture.completedFuture(cached)
                    : fresh.within(left(end)))
        .thenCompose(
            view ->
                isSupported(view)
                    ? write.apply(until(end, rows))
                    : CompletableFuture.failedFuture(Feature.KEEP_EXPIRY.refusal()));
  }

  private static boolean isSupported(ClusterView view) {
    return Feature.KEEP_EXPIRY.isIn(view.toProto());
  }

  private long end(AsyncKeyspace rows) {
    return ticker.nanos() + rows.deadline().toNanos();
  }

  private Duration left(long endNanos) {
    return positive(Duration.ofNanos(endNanos - ticker.nanos()));
  }

  private AsyncKeyspace until(long endNanos, AsyncKeyspace rows) {
    return rows.with(rows.options().withDeadline(left(endNanos)));
  }

  private static Duration positive(Duration duration) {
    return duration.compareTo(SHORTEST) < 0 ? SHORTEST : duration;
  }
}
