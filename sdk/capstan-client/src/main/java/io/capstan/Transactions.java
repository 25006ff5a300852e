package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.retry.UnknownWrite;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** A runner of transactions, with their deadline and session. Immutable. */
public final class Transactions {
  static final String VERB = "transact";

  private final CapstanClient client;
  private final io.capstan.client.Transactions raw;
  private final Callbacks callbacks;
  private final RequestListener listener;
  private final TransactionGuard guard;

  Transactions(
      CapstanClient client,
      io.capstan.client.Transactions raw,
      Callbacks callbacks,
      RequestListener listener,
      TransactionGuard guard) {
    this.client = client;
    this.raw = raw;
    this.callbacks = callbacks;
    this.listener = listener;
    this.guard = guard;
  }

  /** Returns a runner that allows {@code deadline} for all attempts of a transaction together. */
  public Transactions within(Duration deadline) {
    return new Transactions(
        client,
        raw.with(RequestOptions.DEFAULT.withDeadline(deadline)),
        callbacks,
        listener,
        guard);
  }

  /** Returns a runner whose transactions belong to {@code session} instead of the default one. */
  public Transactions in(Session session) {
    return new Transactions(client, raw.in(session.raw()), callbacks, listener, guard);
  }

  /**
   * Runs {@code body} on this thread, and then commits its writes atomically. If a row that the
   * body read has changed, the body runs again, so it must have no other side effects.
   *
   * <p>To abort, throw from the body. The exception propagates if the body's reads were consistent;
   * otherwise, the body runs again. An interrupt aborts the transaction unless its commit was
   * already sent.
   *
   * @throws UnavailableException if conflicts or an outage last until the deadline; nothing is
   *     written
   * @throws RefusedException if a limit is exceeded or a keyspace is unsupported; nothing is
   *     written
   * @throws OutcomeUnknownException if the transaction may have committed; settle its {@link
   *     PendingWrite} instead of running it again
   * @throws IllegalStateException if the body starts another transaction, ignores a failed write,
   *     uses its argument on another thread, or calls a keyspace of this client directly
   */
  public void run(Consumer<TransactionContext> body) {
    var unused =
        call(
            tx -> {
              body.accept(tx);
              return true;
            });
  }

  /** Like {@link #run}, but returns the result of the attempt that committed. */
  public <T> T call(Function<TransactionContext, T> body) {
    Call.checkMayBlock();
    RequestListener.Ending ending = listener.began(VERB, "");
    Throwable failure = null;
    try {
      return execute(ending.traceparent(), body);
    } catch (Throwable e) {
      failure = e;
      throw e;
    } finally {
      ending.ended(Optional.ofNullable(failure));
    }
  }

  private <T> T execute(Optional<String> traceparent, Function<TransactionContext, T> body) {
    var traced =
        traceparent.map(RequestOptions.DEFAULT::withTraceparent).map(raw::with).orElse(raw);
    try {
      return traced.call(tx -> guard.runBody(() -> new TransactionContext(tx, this).run(body)));
    } catch (io.capstan.error.CapstanException e) {
      UnknownWrite write = Failures.unknownWrite(e);
      // A retry uses the keyspace in the original request.
      throw Failures.of(
          e,
          VERB,
          write == null
              ? null
              : PendingWrite.unanswered(VERB, write, client.keyspaceAsync(""), callbacks));
    }
  }

  /** Returns a keyspace's codecs, after checking that it has this runner's client and session. */
  <K, V> AsyncKeyspace<K, V> admit(Keyspace<K, V> keyspace) {
    Caller caller = keyspace.async().caller();
    if (!caller.guard().equals(guard)) {
      throw new IllegalArgumentException(
          "keyspace '%s' comes from another client; get it from the client that runs the transaction"
              .formatted(keyspace.name()));
    }
    if (raw.isInOtherSession(caller.keyspace())) {
      throw new IllegalArgumentException(
          "keyspace '%s' has another session than the transaction; use client.transactions().in(session)"
              .formatted(keyspace.name()));
    }
    return keyspace.async();
  }
}
