package io.capstan;

import io.capstan.client.CasOutcome;
import io.capstan.client.Expected;
import io.capstan.client.Level;
import io.capstan.client.Value;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * An atomic read-modify-write of one row, implemented as a compare-and-set loop. An attempt fails
 * only if another writer succeeded; the next attempt starts from that writer's value.
 */
final class ReadModifyWrite {
  private final Caller caller;
  private final byte[] key;
  private final Function<Optional<Value>, Optional<Change>> change;
  private final Executor functions;
  private final Duration limit;
  private final Ticker ticker = Ticker.system();
  private final long endNanos;

  /**
   * The new state of a row.
   *
   * @param value the new value, or empty to delete the row
   * @param ttl the time to live, or zero for no expiration
   * @param keepsExpiry whether an existing row keeps its expiry, so that only a new row gets the
   *     TTL
   */
  record Change(Optional<byte[]> value, Duration ttl, boolean keepsExpiry) {
    Change(Optional<byte[]> value, Duration ttl) {
      this(value, ttl, false);
    }
  }

  /**
   * Creates a read-modify-write whose time limit starts now and covers all attempts.
   *
   * @param change computes the new state from the current row, or returns empty to write nothing
   * @param functions the executor that runs {@code change}
   */
  ReadModifyWrite(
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

  /** Runs the read-modify-write and returns the previous row. */
  CompletionStage<Optional<Value>> run() {
    return keyspace()
        .get(key)
        .exceptionallyCompose(thrown -> CompletableFuture.failedStage(refusal(thrown)))
        .thenApply(caller::answered)
        .thenComposeAsync(this::from, functions);
  }

  /** Rewords an EVENTUAL keyspace's rejection of level STRONG, which the caller did not choose. */
  private static Throwable refusal(Throwable thrown) {
    return Failures.isFor(io.capstan.error.Failure.LEVEL_UNSUPPORTED, thrown)
        ? CapstanException.of(
            io.capstan.error.Failure.OPERATION_UNSUPPORTED,
            "update requires a STRONG keyspace, but this one is EVENTUAL; use get and then put,"
                + " which is not atomic")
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
              // The row exists but was not returned: it is expiring, or the node runs an earlier
              // release.
              boolean rowOmitted = outcome.version().isPresent() && outcome.present().isEmpty();
              return rowOmitted ? run() : from(outcome.present());
            },
            functions);
  }

  private CompletionStage<CasOutcome> write(Optional<Value> before, Change wanted) {
    if (wanted.keepsExpiry() && before.isPresent()) {
      return keyspace()
          .replaceKeepingExpiry(key, before.get(), wanted.value().orElseThrow())
          .thenApply(caller::answered);
    }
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
          "every attempt conflicted with a concurrent write for " + limit.toMillis() + " ms");
    }
    io.capstan.client.AsyncKeyspace keyspace = caller.keyspace();
    return keyspace.with(
        keyspace.options().withLevel(Level.STRONG).withDeadline(Duration.ofNanos(left)));
  }
}
