package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.internal.sdk.callback.WaitingThread;
import io.capstan.internal.sdk.recipe.LockPollers;
import io.capstan.internal.sdk.recipe.LockRows;
import io.capstan.internal.sdk.recipe.RowHold;
import io.capstan.runtime.Futures;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** The blocking calls of a lock or election in a STRONG keyspace without history. */
record RowLock(Recipe recipe, LockRows rows) {
  /**
   * Runs the call that suits the recipe's keyspace. It chooses once more if the client's
   * description of the keyspace turns out to be outdated.
   */
  static <T> T choose(Recipe recipe, Function<RowLock, T> withoutHistory, Supplier<T> withHistory) {
    WaitingThread.checkMayBlock();
    Optional<RowLock> lock = of(recipe);
    if (lock.isEmpty()) {
      return withHistory.get();
    }
    try {
      return withoutHistory.apply(lock.get());
    } catch (RefusedException e) {
      if (e.failure() != Failure.KEYSPACE_GONE) {
        throw e;
      }
      return of(recipe).map(withoutHistory).orElseGet(withHistory);
    }
  }

  /** Returns the lock, or empty if the keyspace has history. */
  private static Optional<RowLock> of(Recipe recipe) {
    return awaitUnreported(
        recipe, () -> describe(recipe).thenApply(described -> of(recipe, described)));
  }

  /** Confirms a cached description that rules locks out, with a read that refreshes an old one. */
  private static CompletionStage<Optional<io.capstan.v1.Keyspace>> describe(Recipe recipe) {
    var keyspace = recipe.caller().keyspace();
    return keyspace
        .described()
        .thenCompose(cached ->
            cached.isEmpty() || cached.get().getMode() != Mode.MODE_EVENTUAL
                ? CompletableFuture.completedStage(cached)
                : keyspace
                    .boundTo(cached.get().getIncarnation())
                    .get(recipe.key().toByteArray())
                    .handle((row, failure) -> true)
                    .thenCompose(asked -> keyspace.described()));
  }

  private static Optional<RowLock> of(Recipe recipe, Optional<io.capstan.v1.Keyspace> described) {
    Caller caller = recipe.caller();
    String name = caller.keyspace().name();
    if (described.isEmpty()) {
      throw io.capstan.error.CapstanException.of(
          io.capstan.error.Failure.KEYSPACE_UNKNOWN, "there is no keyspace '" + name + "'");
    }
    if (described.get().getMode() == Mode.MODE_EVENTUAL) {
      throw io.capstan.error.CapstanException.of(
          io.capstan.error.Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' is EVENTUAL; keep locks and elections in a STRONG keyspace"
              .formatted(name));
    }
    if (described.get().hasHistory()) {
      return Optional.empty();
    }
    var transactions = caller.sharing().transactions().in(caller.session());
    int incarnation = described.get().getIncarnation();
    return Optional.of(
        new RowLock(
            recipe, new LockRows(caller.keyspace(), transactions, incarnation, recipe.key())));
  }

  /** Blocks until the lock is acquired, or returns empty at {@code endNanos}. */
  Optional<Hold> acquire(ByteString value, Duration ttl, long endNanos) {
    LockPollers pollers = recipe.pollers();
    try {
      return pollers.await(endNanos, () -> attempt(pollers, value, ttl));
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Reads before it writes, because a queued write would delay the holder's own requests. */
  private Optional<Hold> attempt(LockPollers pollers, ByteString value, Duration ttl) {
    if (!awaitUnreported(recipe, rows::isFree)) {
      return Optional.empty();
    }
    CompletableFuture<Boolean> abandoned = new CompletableFuture<>();
    try {
      return await(
              recipe.kind(),
              () ->
                  RowHold.acquire(rows, pollers, value, ttl)
                      .thenApply(hold -> hold.map(held -> releasedAfter(abandoned, held))))
          .map(held -> new Hold(recipe, held));
    } catch (RuntimeException | Error e) {
      abandoned.complete(true); // the request may still succeed
      throw e;
    }
  }

  private static RowHold releasedAfter(CompletionStage<?> abandoned, RowHold hold) {
    Futures.reportFailure(abandoned.thenCompose(done -> hold.release()));
    return hold;
  }

  Optional<LockRows.Holder> holder() {
    return await("leader", rows::holder);
  }

  /**
   * Blocks until a holder has a token above {@code token}, or returns empty at {@code endNanos}.
   */
  Optional<LockRows.Holder> awaitHolderAfter(long token, long endNanos) {
    try {
      return LockPollers.observe(
          endNanos,
          () -> awaitUnreported(recipe, rows::holder).filter(holder -> holder.token() > token));
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private <T> T await(String verb, Supplier<CompletionStage<T>> request) {
    return Call.await(
        recipe.caller().blocking().read(verb, recipe.name(), sender -> request.get()));
  }

  private static <T> T awaitUnreported(Recipe recipe, Supplier<CompletionStage<T>> request) {
    return Call.await(
        recipe
            .caller()
            .withoutListener()
            .read(recipe.kind(), recipe.name(), sender -> request.get()));
  }

  private InterruptedRequestException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new InterruptedRequestException(
        "interrupted while waiting for " + recipe.describe(), cause, null);
  }
}
