package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.FreshViews;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Operation;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The writes that keep a row's expiry or set it to an instant, whatever the client's clock reads.
 * Callers must not modify the arrays that they pass. Thread-safe.
 *
 * @param stampClock the clock of the client's stamps, from which a TTL counts in EVENTUAL keyspaces
 *     if it is ahead of the cluster's
 */
record ExpiryCalls(
    FreshViews fresh,
    ClusterTime time,
    ExpiryCorrection correction,
    InstantSource stampClock,
    Ticker ticker) {
  private static final Duration SHORTEST = Duration.ofMillis(1);

  CompletionStage<InstantSource> clusterClock(AsyncKeyspace rows) {
    long end = end(rows);
    return rows.view().thenCompose(view -> time.clock(end)).thenApply(InstantSource.class::cast);
  }

  CompletionStage<Answer<WriteResult.Put>> putUntil(
      AsyncKeyspace rows, byte[] key, byte[] value, Instant expiry) {
    long end = end(rows);
    return rows.view()
        .thenCompose(view ->
            time.clock(end)
                .thenApply(clock ->
                    view.isEventual(rows.name())
                        ? Math.max(clock.millis(), stampClock.millis())
                        : clock.millis()))
        .thenCompose(start ->
            until(end, rows)
                .put(key, value, positive(Duration.between(Instant.ofEpochMilli(start), expiry))));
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
        .thenCompose(view ->
            isSupported(view)
                ? compareAndSetKeeping(until(end, rows), key, unchanged, value, Duration.ZERO)
                : replaceWithTtl(
                    new TtlReplacement(() -> until(end, rows), ByteString.copyFrom(key), value),
                    current,
                    end));
  }

  private CompletionStage<Answer<CasOutcome>> replaceWithTtl(
      TtlReplacement write, Value current, long endNanos) {
    if (current.expiresAt().isEmpty()) {
      return write.send(current, 0);
    }
    return time.clock(endNanos)
        .thenCompose(clock ->
            clock.reported()
                ? write.send(current, TtlReplacement.remainingMillis(current, clock.millis()))
                : correction.replace(write, current));
  }

  /** Runs a write unless a node might ignore its {@code keep_expiry}, and so remove the expiry. */
  private <T> CompletionStage<T> ifSupported(
      AsyncKeyspace rows, Function<AsyncKeyspace, CompletionStage<T>> write) {
    long end = end(rows);
    return rows.view()
        .thenCompose(cached ->
            isSupported(cached)
                ? CompletableFuture.completedFuture(cached)
                : fresh.within(left(end)))
        .thenCompose(view ->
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
