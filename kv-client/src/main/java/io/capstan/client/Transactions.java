package io.capstan.client;

import io.capstan.client.routing.FreshViews;
import io.capstan.client.session.HeldToken;
import io.capstan.client.transaction.Grant;
import io.capstan.client.transaction.TransactionAttempt;
import io.capstan.client.transaction.TransactionCalls;
import io.capstan.client.transaction.TransactionKey;
import io.capstan.client.transaction.TransactionRun;
import io.capstan.error.CapstanException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A factory for strictly serializable transactions over any keys of STRONG keyspaces without
 * history. Transactions are optimistic: the commit checks that no row has changed since it was
 * read. Immutable.
 */
public final class Transactions {
  private static final ThreadLocal<Boolean> IN_BODY = ThreadLocal.withInitial(() -> false);

  private final Wiring wiring;
  private final FreshViews fresh;
  private final RequestOptions options;
  private final Duration deadline;
  private final Optional<HeldToken> session;

  Transactions(
      Wiring wiring,
      FreshViews fresh,
      RequestOptions options,
      Duration deadline,
      Optional<HeldToken> session) {
    this.wiring = wiring;
    this.fresh = fresh;
    this.deadline = options.deadline().orElse(deadline);
    this.options =
        new RequestOptions(
            Level.STRONG,
            false,
            Optional.of(this.deadline),
            Quorum.KEYSPACE_DEFAULT,
            options.traceparent());
    this.session = session;
  }

  /** Returns a factory with the given deadline and trace context. Other options are ignored. */
  public Transactions with(RequestOptions options) {
    return new Transactions(wiring, fresh, options, deadline, session);
  }

  /** Returns a factory whose transactions belong to {@code session} instead of the default one. */
  public Transactions in(Session session) {
    return new Transactions(wiring, fresh, options, deadline, Optional.of(session.held()));
  }

  /**
   * Returns true if {@code keyspace} has selected a session that these transactions do not advance.
   */
  public boolean isInOtherSession(AsyncKeyspace keyspace) {
    return keyspace
        .session()
        .filter(selected -> !selected.equals(session.orElse(wiring.token())))
        .isPresent();
  }

  /**
   * Runs {@code body} on this thread and commits its writes. After a conflict, the body runs again,
   * so it must have no other side effects. The deadline covers all attempts.
   *
   * <p>If the body throws, nothing is written. The exception propagates if the body's reads were
   * consistent; otherwise, the body runs again. It never runs again after an unknown outcome.
   *
   * @throws CapstanException TRANSACTION_CONFLICT if conflicts last until the deadline, or any
   *     other failure of {@link OpenTransaction#commit}
   * @throws IllegalStateException if called from the body of another transaction, or if the body
   *     ignores a failed write or uses its argument on another thread
   */
  public void run(Consumer<TransactionContext> body) {
    var unused =
        call(tx -> {
          body.accept(tx);
          return true;
        });
  }

  /** Like {@link #run}, but returns the result of the attempt that committed. */
  public <T> T call(Function<TransactionContext, T> body) {
    TransactionCalls calls = start(deadline);
    IN_BODY.set(true);
    try {
      return BlockingTransaction.run(calls, wiring.transactions(), body);
    } finally {
      IN_BODY.remove();
    }
  }

  /**
   * Like {@link #call}, but does not block. The attempt commits when the body's stage completes,
   * which must depend on all of its reads and writes.
   *
   * <p>If canceling the returned future succeeds, nothing is written. Canceling fails while a
   * commit is in flight, so that its outcome is not lost, but it still prevents another attempt.
   *
   * @param executor runs the body, and completes its reads and the result. It is called on the
   *     network thread, so it must not block. If it rejects a task, the future fails or completes
   *     on that thread
   */
  public <T> CompletableFuture<T> callAsync(
      Function<AsyncTransactionContext, ? extends CompletionStage<T>> body, Executor executor) {
    return new TransactionRun<T>(
            start(deadline),
            wiring.transactions(),
            executor,
            attempt -> new AsyncTransactionContext(attempt, executor).run(body))
        .start();
  }

  /**
   * Begins a transaction that the caller commits. The deadline applies to each of its requests.
   *
   * @throws IllegalStateException if called from the body of another transaction
   */
  public OpenTransaction begin() {
    TransactionCalls calls = start(OpenTransaction.DURATION_MAX);
    return new OpenTransaction(TransactionAttempt.single(calls, wiring.clock().millis()));
  }

  /** Returns true if {@link #reserve} is known to work in the keyspace. Sends no request. */
  public boolean canReserve(String keyspace) {
    return TransactionCalls.canReserve(wiring.requests().cachedView(), keyspace);
  }

  /**
   * Waits for a turn on a contended row, for a compare-and-set loop. Transactions do this
   * automatically. It needs the write role.
   *
   * @return the reservation, or empty if the turn has not come by three quarters of the deadline
   */
  public CompletionStage<Optional<Reservation>> reserve(
      String keyspace, byte[] key, Reservation.Terms terms) {
    return Grant.ofRow(
            calls(deadline),
            TransactionKey.of(keyspace, key),
            new Grant.Terms(terms.age(), terms.lease(), terms.blocksWrites()),
            wiring.transactions().random())
        .thenApply(granted -> granted.map(Reservation::new));
  }

  static boolean isRunningOnThisThread() {
    return IN_BODY.get();
  }

  private TransactionCalls start(Duration limit) {
    if (IN_BODY.get()) {
      throw new IllegalStateException(
          "transactions cannot be nested; pass the outer transaction to the inner code");
    }
    return calls(limit);
  }

  private TransactionCalls calls(Duration limit) {
    return new TransactionCalls(
        wiring.requests(), fresh, Operations.header("", options), deadline, session, limit);
  }
}
