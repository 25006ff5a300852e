package io.capstan;

import io.capstan.client.CasOutcome;
import io.capstan.client.Expected;
import io.capstan.client.Level;
import io.capstan.client.Value;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * One row read, and replaced by what follows from it, atomically: when another writer comes first,
 * again from what that one wrote. Each failed attempt means that another one succeeded.
 */
final class Exchange {
  private final Caller caller;
  private final byte[] key;
  private final Function<Optional<Value>, Optional<Change>> change;
  private final Executor functions;
  private final Duration limit;
  private final Ticker ticker = Ticker.system();
  private final long endNanos;

  /**
   * What a row becomes.
   *
   * @param value empty: it is deleted
   * @param ttl zero: it lives for ever
   */
  record Change(Optional<byte[]> value, Duration ttl) {
    /** A value that lives as long as the one before would have; a new one lives for ever. */
    static Change keepingTtl(byte[] value, Optional<Value> before) {
      Duration ttl =
          before
              .flatMap(Value::expiresAt)
              .map(expiry -> Duration.between(Clocks.system().instant(), expiry))
              .map(left -> left.compareTo(Duration.ofMillis(1)) < 0 ? Duration.ofMillis(1) : left)
              .orElse(Duration.ZERO);
      return new Change(Optional.of(value), ttl);
    }
  }

  /**
   * Has not begun.
   *
   * @param change from the row as it is; empty: nothing is written
   * @param functions where {@code change} runs
   * @param limit for all attempts together
   */
  Exchange(
      Caller caller,
      byte[] key,
      Function<Optional<Value>, Optional<Change>> change,
      Executor functions,
      Duration limit) {
    this.caller = caller;
    this.key = key;
    this.change = change;
    this.functions = functions;
    this.limit = limit;
    this.endNanos = ticker.nanos() + limit.toNanos();
  }

  /** The row as it was before. */
  CompletionStage<Optional<Value>> run() {
    return keyspace()
        .get(key)
        .exceptionallyCompose(thrown -> CompletableFuture.failedStage(refusal(thrown)))
        .thenApply(caller::answered)
        .thenComposeAsync(this::from, functions);
  }

  /** An EVENTUAL keyspace refuses the level of the read, for which nobody asked. */
  private static Throwable refusal(Throwable thrown) {
    return Failures.isFor(io.capstan.error.Failure.LEVEL_UNSUPPORTED, thrown)
        ? CapstanException.of(
            io.capstan.error.Failure.OPERATION_UNSUPPORTED,
            "the keyspace is EVENTUAL, and update needs a STRONG one; here, get the row and then put"
                + " it, as others may do meanwhile")
        : thrown;
  }

  private CompletionStage<Optional<Value>> from(Optional<Value> before) {
    Optional<Change> wanted = change.apply(before);
    if (wanted.isEmpty()) {
      return CompletableFuture.completedStage(before);
    }
    return write(before, wanted.get())
        .thenComposeAsync(
            outcome -> {
              if (outcome.applied()) {
                return CompletableFuture.completedStage(before);
              }
              // There is a row, and it was not told: by a node of an earlier release, or because
              // the
              // row is about to expire.
              boolean untold = outcome.version().isPresent() && outcome.present().isEmpty();
              return untold ? run() : from(outcome.present());
            },
            functions);
  }

  private CompletionStage<CasOutcome> write(Optional<Value> before, Change wanted) {
    Expected expected =
        before.map(value -> Expected.version(value.version())).orElseGet(Expected::absent);
    CompletionStage<io.capstan.client.Answer<CasOutcome>> written =
        wanted.value().isPresent()
            ? keyspace().compareAndSetOrGet(key, expected, wanted.value().get(), wanted.ttl())
            : keyspace().compareAndDeleteOrGet(key, expected);
    return written.thenApply(caller::answered);
  }

  private io.capstan.client.AsyncKeyspace keyspace() {
    long left = endNanos - ticker.nanos();
    if (left < Duration.ofMillis(1).toNanos()) {
      throw CapstanException.of(
          io.capstan.error.Failure.UNAVAILABLE,
          "others changed the row before each attempt, for " + limit.toMillis() + " ms");
    }
    io.capstan.client.AsyncKeyspace keyspace = caller.keyspace();
    return keyspace.with(
        keyspace.options().withLevel(Level.STRONG).withDeadline(Duration.ofNanos(left)));
  }
}
