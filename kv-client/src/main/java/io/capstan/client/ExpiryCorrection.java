package io.capstan.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The fallback that keeps expiries if no node reports its time, as in a secured cluster of release
 * 2 or 3. A replaced row is read back, and its expiry minus the TTL reveals the shard's time. That
 * corrects later TTLs, and the row is written again if its expiry has moved. Thread-safe.
 */
final class ExpiryCorrection {
  /** A smaller error is not worth a second write, and a shorter TTL leaves no time for one. */
  private static final long TOLERANCE_MILLIS = 100;

  /** The TTL of a row that was just read, but has no time left by the unverified local clock. */
  private static final long PROVISIONAL_TTL_MILLIS = 10_000;

  private final Ticker ticker;
  private final Timers timeouts;
  private final Map<ByteString, CompletableFuture<Boolean>> inFlight = new ConcurrentHashMap<>();
  private volatile long offsetMillis;
  private volatile boolean verified;

  ExpiryCorrection(InstantSource wall, Ticker ticker, Timers timeouts) {
    this.ticker = ticker;
    this.timeouts = timeouts;
    this.offsetMillis = wall.millis() - localMillis();
  }

  /** Returns monotonic time, so that a step of the wall clock cannot invalidate the offset. */
  private long localMillis() {
    return TimeUnit.NANOSECONDS.toMillis(ticker.nanos());
  }

  /** Replaces a row that has an expiry, if its version is unchanged. */
  CompletionStage<Answer<CasOutcome>> replace(TtlReplacement write, Value current) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    // Another write of the row would preempt the correction, and keep the wrong expiry.
    CompletableFuture<Boolean> earlier = inFlight.putIfAbsent(write.key(), done);
    CompletableFuture<Boolean> mayStart =
        earlier == null
            ? completedFuture(true)
            : timeouts.completeAfter(
                write.rows().get().deadline().dividedBy(2), earlier.copy(), false);
    return mayStart
        .thenCompose(ready -> send(write, current))
        .whenComplete((answer, failure) -> {
          inFlight.remove(write.key(), done);
          done.complete(true);
        });
  }

  private CompletionStage<Answer<CasOutcome>> send(TtlReplacement write, Value current) {
    long sent = localMillis();
    long left = TtlReplacement.remainingMillis(current, sent + offsetMillis);
    long ttl = verified || left > TOLERANCE_MILLIS ? left : PROVISIONAL_TTL_MILLIS;
    return write
        .send(current, ttl)
        .thenCompose(answer ->
            answer.value().applied()
                ? verify(write, current, new Applied(answer, ttl, sent, localMillis()))
                : completedFuture(answer));
  }

  /** A write that the shard applied between two readings of the local clock. */
  private record Applied(Answer<CasOutcome> answer, long ttl, long sent, long received) {
    boolean wrote(Value row) {
      return Arrays.equals(row.version(), answer.value().version().orElse(null));
    }
  }

  /** Never fails, because the caller's write has been applied. */
  private CompletionStage<Answer<CasOutcome>> verify(
      TtlReplacement write, Value before, Applied first) {
    return write
        .read()
        .thenCompose(row ->
            row.filter(first::wrote)
                .map(after -> correct(write, before, after, first))
                .orElse(completedFuture(first.answer)))
        .exceptionally(failure -> {
          UnknownWrite.of(failure).ifPresent(UnknownWrite::forget);
          return first.answer;
        });
  }

  private CompletionStage<Answer<CasOutcome>> correct(
      TtlReplacement write, Value before, Value after, Applied first) {
    long expiry = after.expiresAt().orElseThrow().toEpochMilli();
    long moved = expiry - before.expiresAt().orElseThrow().toEpochMilli();
    long latency = first.received - first.sent;
    if (moved < 0 || moved > latency) {
      offsetMillis = expiry - first.ttl - first.received; // with this bound, no row expires early
    }
    verified = true;
    if (moved >= -TOLERANCE_MILLIS && moved <= latency + TOLERANCE_MILLIS) {
      return completedFuture(first.answer);
    }
    return write
        .send(after, TtlReplacement.remainingMillis(before, localMillis() + offsetMillis))
        .thenApply(second -> second.value().applied() ? second : first.answer);
  }
}
