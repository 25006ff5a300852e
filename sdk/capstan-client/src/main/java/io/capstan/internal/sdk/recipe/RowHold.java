package io.capstan.internal.sdk.recipe;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;

/**
 * One acquisition of {@link LockRows}, which renews itself until it is released or lost. It never
 * blocks. Thread-safe.
 */
public final class RowHold {
  private static final int RENEWALS_PER_TTL = 3;
  private static final long RETRY_NANOS = 100_000_000;
  private static final RandomGenerator RANDOM = Randoms.system();

  private final LockRows rows;
  private final LockPollers pollers;
  private final byte[] id;
  private final byte[] version;
  private final Duration ttl;
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private final CompletableFuture<Boolean> releaseAnswered = new CompletableFuture<>();
  private final AtomicBoolean released = new AtomicBoolean();

  /** The TTL after the last successful write was sent, which is before the cluster's expiry. */
  private volatile long endNanos;

  private RowHold(LockRows rows, LockPollers pollers, byte[] id, byte[] version, Duration ttl) {
    this.rows = rows;
    this.pollers = pollers;
    this.id = id;
    this.version = version;
    this.ttl = ttl;
  }

  /**
   * Acquires the lock if it is free. If the outcome is still unknown after one retry, the stage
   * fails, and the acquisition is settled and released in the background.
   */
  public static CompletionStage<Optional<RowHold>> acquire(
      LockRows rows, LockPollers pollers, ByteString value, Duration ttl) {
    byte[] random = new byte[LockRows.ID_LENGTH / 2];
    RANDOM.nextBytes(random);
    byte[] id = HexFormat.of().formatHex(random).getBytes(US_ASCII);
    long sent = now();
    return rows.acquire(id, value, ttl)
        .exceptionallyCompose(thrown ->
            UnknownWrite.of(thrown).map(rows::settle).orElseGet(() -> failedFuture(thrown)))
        .exceptionallyCompose(thrown -> {
          UnknownWrite.of(thrown).ifPresent(write -> undo(rows, write, now() + ttl.toNanos()));
          return failedFuture(
              RawFailures.isFor(Failure.OUTCOME_UNKNOWN, thrown) ? tooSlow() : thrown);
        })
        .thenApply(acquired ->
            acquired.map(version -> new RowHold(rows, pollers, id, version, ttl).start(sent)));
  }

  /** Settles a failed acquisition until {@code untilNanos}, and releases the lock if it got it. */
  private static void undo(LockRows rows, UnknownWrite write, long untilNanos) {
    if (now() - untilNanos >= 0) {
      write.forget(); // nobody renews the rows, so they expire
      return;
    }
    after(
        RETRY_NANOS,
        () ->
            Futures.onCompletion(
                rows.settle(write),
                (acquired, failure) -> {
                  if (failure != null) {
                    UnknownWrite.of(failure).ifPresent(held -> undo(rows, held, untilNanos));
                  } else {
                    acquired.ifPresent(
                        version -> Futures.ignoreFailure(delete(rows, version, untilNanos)));
                  }
                }));
  }

  /** Sends a release, and returns its first attempt. Retries continue until {@code untilNanos}. */
  private static CompletionStage<Boolean> delete(LockRows rows, byte[] version, long untilNanos) {
    return rows.release(version)
        .exceptionallyCompose(thrown -> {
          if (now() - untilNanos < 0 && !RawFailures.isFor(Failure.CLIENT_CLOSED, thrown)) {
            after(RETRY_NANOS, () -> Futures.ignoreFailure(delete(rows, version, untilNanos)));
          }
          return completedFuture(false);
        });
  }

  private static CapstanException tooSlow() {
    return CapstanException.of(
        Failure.UNAVAILABLE, "the cluster did not respond within the deadline or TTL; try again");
  }

  private RowHold start(long sentNanos) {
    renewed(sentNanos);
    if (!isHeld()) {
      Futures.ignoreFailure(release());
      throw tooSlow();
    }
    endWhenDue();
    return this;
  }

  public LockRows rows() {
    return rows;
  }

  /** Returns the version of the holder row. */
  public byte[] version() {
    return version.clone();
  }

  public long token() {
    return LockRows.token(version);
  }

  /** Returns false, permanently, once the lock has been lost or may have been. */
  public boolean isHeld() {
    if (now() - endNanos >= 0) {
      ended.complete(true);
    }
    return !ended.isDone();
  }

  /** Returns a stage that completes, on any thread, when {@link #isHeld} becomes false. */
  public CompletionStage<?> ended() {
    return ended;
  }

  /** Returns true once {@link #release} has been called, whether or not it succeeded. */
  public boolean isReleased() {
    return released.get();
  }

  /** Returns true if the cluster shows that the lock was neither released nor taken over. */
  public CompletionStage<Boolean> isCurrent() {
    return rows.hasVersion(version);
  }

  /** Stops the renewals and deletes the rows. The stage completes after one attempt to do so. */
  public CompletableFuture<?> release() {
    if (!released.getAndSet(true)) {
      ended.complete(true);
      Futures.onCompletion(
          delete(rows, version, now() + ttl.toNanos()),
          (deleted, never) -> {
            pollers.wake();
            releaseAnswered.complete(true);
          });
    }
    return releaseAnswered;
  }

  private void renew() {
    if (!isHeld()) {
      return;
    }
    long sent = now();
    Futures.onCompletion(
        rows.renew(id, version, ttl),
        (held, failure) -> {
          if (failure == null && held) {
            renewed(sent);
          } else if (failure == null || RawFailures.isFor(Failure.CLIENT_CLOSED, failure)) {
            ended.complete(true);
          } else {
            after(RETRY_NANOS, this::renew);
          }
        });
  }

  private void renewed(long sentNanos) {
    endNanos = sentNanos + ttl.toNanos();
    after(sentNanos + ttl.toNanos() / RENEWALS_PER_TTL - now(), this::renew);
  }

  private void endWhenDue() {
    if (isHeld()) {
      after(endNanos - now(), this::endWhenDue);
    }
  }

  /** Schedules a task on the system's timer thread, which application code does not occupy. */
  private static void after(long nanos, Runnable quickTask) {
    Timers.system().schedule(Duration.ofNanos(nanos), quickTask);
  }

  private static long now() {
    return Ticker.system().nanos();
  }
}
