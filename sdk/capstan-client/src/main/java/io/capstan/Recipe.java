package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Ticker;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The key layout and shared requests of a lock, election, queue or rate limiter. Its keys start
 * with {@code {NAME}KIND} regardless of the keyspace's key codec, so they share a hash tag and a
 * shard.
 */
record Recipe(Caller caller, String name, String kind) {
  Recipe {
    if (name.isEmpty() || name.contains("}")) {
      throw new IllegalArgumentException(
          "the %s name must be non-empty and must not contain '}': '%s'"
              .formatted(kind, Failures.printed(name)));
    }
  }

  ByteString key() {
    return ByteString.copyFromUtf8("{" + name + "}" + kind);
  }

  ByteString key(String suffix) {
    return key().concat(ByteString.copyFromUtf8(suffix));
  }

  /** Returns the keys of the items or waiters. */
  KeyRange rows() {
    return KeyRanges.prefix(key("/"));
  }

  Waiters waiters() {
    return caller.sharing().recipes().waiters(this);
  }

  CompletionStage<ShardHistory> shard() {
    return caller
        .keyspace()
        .historyOfAll(key().toByteArray())
        .thenApply(shard -> shard.at(io.capstan.client.Level.STRONG));
  }

  /** Sends one request, which must be {@link #repeatable}, and blocks for the result. */
  <T> T await(String verb, Function<ShardHistory, CompletionStage<T>> request) {
    return Call.await(
        caller.blocking().read(verb, name, sender -> repeatable(shard().thenCompose(request))));
  }

  /** Reports an unknown outcome as UNAVAILABLE, for a write that is harmless to repeat. */
  static <T> CompletionStage<T> repeatable(CompletionStage<T> write) {
    return Lease.forgetIfUnknown(write)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(
                    Failures.isFor(io.capstan.error.Failure.OUTCOME_UNKNOWN, failure)
                        ? io.capstan.error.CapstanException.of(
                            io.capstan.error.Failure.UNAVAILABLE,
                            "the cluster did not respond in time; try again")
                        : failure));
  }

  /** Returns a stage that completes with empty if {@code request} fails with {@code reason}. */
  static <T> CompletionStage<Optional<T>> unless(
      io.capstan.error.Failure reason, CompletionStage<T> request) {
    return request
        .thenApply(Optional::of)
        .exceptionallyCompose(
            failure ->
                Failures.isFor(reason, failure)
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(failure));
  }

  /** Blocks for up to a second until one of the keys changes after {@code revision}. */
  void awaitChange(KeyRange keys, long revision, long nanosMax) {
    ReadChanges.Builder request =
        ReadChanges.newBuilder()
            .setKeys(keys)
            .setMaxBytes(CatchUp.SMALL_PAGE_BYTES)
            .setWaitMillis(
                (int) Math.max(1, Math.min(1_000, TimeUnit.NANOSECONDS.toMillis(nanosMax))));
    request.getFromBuilder().setRevision(revision + 1);
    awaitUnreported(
        shard ->
            unless(io.capstan.error.Failure.REVISION_COMPACTED, shard.changes(request.build())));
  }

  /** Blocks for a wait, which the listener must not count as a slow request. */
  <T> void awaitUnreported(Function<ShardHistory, CompletionStage<T>> wait) {
    Call.await(caller.withoutListener().read("wait", name, sender -> shard().thenCompose(wait)));
  }

  /** Returns the ticker time at which a wait that starts now ends. */
  static long endOf(Duration wait) {
    return Ticker.system().nanos()
        + Math.min(TimeUnit.NANOSECONDS.convert(wait), Long.MAX_VALUE / 2);
  }
}
