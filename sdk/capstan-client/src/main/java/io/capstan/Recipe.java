package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.internal.sdk.recipe.CatchUp;
import io.capstan.internal.sdk.recipe.LockPollers;
import io.capstan.internal.sdk.recipe.QueueClaims;
import io.capstan.internal.sdk.recipe.Waiters;
import io.capstan.internal.sdk.request.KeyText;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Ticker;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import java.time.Duration;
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
              .formatted(kind, KeyText.printed(name)));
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
    return caller.sharing().recipes().waiters(caller.keyspace().name(), rows());
  }

  LockPollers pollers() {
    return caller.sharing().recipes().pollers(caller.keyspace().name(), rows());
  }

  String describe() {
    return "%s '%s' of keyspace '%s'"
        .formatted(kind, KeyText.printed(name), caller.keyspace().name());
  }

  QueueClaims claims(Duration deadline) {
    return caller
        .sharing()
        .recipes()
        .claims(caller.keyspace().name(), rows(), deadline, caller.session());
  }

  CompletionStage<ShardHistory> shard() {
    return caller
        .keyspace()
        .historyOfAll(key().toByteArray())
        .thenApply(shard -> shard.at(io.capstan.client.Level.STRONG));
  }

  /**
   * Sends one request, which must be {@linkplain RawFailures#repeatable repeatable}, and blocks for
   * the result.
   */
  <T> T await(String verb, Function<ShardHistory, CompletionStage<T>> request) {
    return Call.await(
        caller
            .blocking()
            .read(verb, name, sender -> RawFailures.repeatable(shard().thenCompose(request))));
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
    awaitUnreported(shard ->
        RawFailures.unless(
            io.capstan.error.Failure.REVISION_COMPACTED, shard.changes(request.build())));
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
