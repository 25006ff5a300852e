package io.capstan.client.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.protocol.Feature;
import io.capstan.v1.GetResult;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/** A reservation that the leaders of some rows and ranges have granted. Thread-safe. */
public final class Grant {
  /**
   * The terms of a request.
   *
   * @param age the time since the caller's first attempt; older callers go first
   * @param lease the time needed until the write, excluding round trips between regions
   * @param blocksWrites whether writes without a reservation wait too
   */
  public record Terms(Duration age, Duration lease, boolean blocksWrites) {}

  private final TransactionCalls calls;
  private final Transact request;
  private final TransactResult result;
  private final boolean contended;

  private Grant(
      TransactionCalls calls, Transact request, TransactResult result, boolean contended) {
    this.calls = calls;
    this.request = request;
    this.result = result;
    this.contended = contended;
  }

  /** A wait for a reservation, whose age also includes the time that {@code calls} have used. */
  record Wait(
      TransactionCalls calls,
      LockSet locks,
      Terms terms,
      RandomGenerator random,
      BooleanSupplier hasTime) {
    /** Returns the reservation, or empty if there is nothing to reserve or no time is left. */
    CompletableFuture<Optional<Grant>> start() {
      return ask(false);
    }

    private CompletableFuture<Optional<Grant>> ask(boolean again) {
      Transact.Builder next = locks.request(calls::shardOf);
      if (next.getStepsCount() == 0 || !hasTime.getAsBoolean()) {
        return completedFuture(Optional.empty());
      }
      // A new id keeps the late release of an earlier request from ending this one.
      next.getReserveBuilder()
          .setId(random.nextLong() | 1)
          .setAgeMillis(millis(terms.age.plus(calls.limit()).minusNanos(calls.leftNanos())))
          .setLeaseMillis(millis(terms.lease.plusNanos(2 * calls.roundTripNanos())))
          .setBlocksWrites(terms.blocksWrites);
      Transact sent = next.build();
      return calls
          .send(sent)
          .thenCompose(result ->
              result.getApplied()
                  ? completedFuture(
                      Optional.of(new Grant(calls, sent, result, again || result.getContended())))
                  : ask(true));
    }

    private static int millis(Duration time) {
      return (int) Math.max(0, Math.min(TimeUnit.MILLISECONDS.convert(time), Integer.MAX_VALUE));
    }
  }

  /** Waits for a reservation of one row, until three quarters of the time limit have passed. */
  public static CompletableFuture<Optional<Grant>> ofRow(
      TransactionCalls calls, TransactionKey row, Terms terms, RandomGenerator random) {
    var locks = new LockSet(Map.of(row, GetResult.getDefaultInstance()), List.of(), List.of(row));
    var wait =
        new Wait(
            calls, locks, terms, random, () -> calls.leftNanos() > calls.limit().toNanos() / 4);
    return calls.admit(row.keyspace(), Feature.LOCKING_READS).thenCompose(admitted -> wait.start());
  }

  /** Returns true if the request had to wait for another reservation. */
  public boolean wasContended() {
    return contended;
  }

  /** Ends the reservation without a write, in the background. */
  public void cancel() {
    calls.sendAndForget(
        request.toBuilder().setReserve(request.getReserve().toBuilder().setCancel(true)).build());
  }

  public long id() {
    return request.getReserve().getId();
  }

  /** Returns the rows that came with the reservation. They are committed, but may be stale. */
  Map<TransactionKey, GetResult> rows() {
    Map<TransactionKey, GetResult> rows = new LinkedHashMap<>();
    for (int i = 0; i < result.getResultsCount(); i++) {
      if (result.getResults(i).hasRow()) {
        rows.put(TransactionKey.of(request.getSteps(i)), result.getResults(i).getRow());
      }
    }
    return rows;
  }
}
