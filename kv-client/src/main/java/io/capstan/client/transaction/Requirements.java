package io.capstan.client.transaction;

import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Check;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The row versions that one attempt requires without reading the rows. A version never returns, so
 * a failed requirement ends the transaction instead of causing a retry. Thread-safe.
 */
final class Requirements {
  private static final Comparator<Required> AGE =
      Comparator.comparingInt(Required::incarnation)
          .thenComparing(Required::version, KeyRanges.ORDER);

  /** The version that a row must have, in one incarnation of its keyspace. */
  record Required(int incarnation, ByteString version, Supplier<RuntimeException> failure) {}

  private final Map<TransactionKey, Required> rows = new ConcurrentHashMap<>();

  /** Adds a requirement. Of two for one row, the older one decides, because it cannot hold. */
  void add(TransactionKey key, Required required) {
    rows.merge(key, required, (first, second) -> AGE.compare(first, second) <= 0 ? first : second);
  }

  boolean isEmpty() {
    return rows.isEmpty();
  }

  /** Completes once requests may name the keyspaces. Fails if one was dropped or replaced. */
  CompletableFuture<?> admit(TransactionCalls calls) {
    return CompletableFuture.allOf(
        rows.entrySet().stream()
            .map(row -> admit(calls, row.getKey().keyspace(), row.getValue()))
            .toArray(CompletableFuture<?>[]::new));
  }

  private static CompletableFuture<?> admit(
      TransactionCalls calls, String keyspace, Required required) {
    return calls
        .admit(keyspace, null)
        .thenApply(admitted -> calls.incarnation(keyspace) == required.incarnation())
        .exceptionallyCompose(thrown ->
            isReplaced(thrown) ? CompletableFuture.completedFuture(false) : failedFuture(thrown))
        .thenAccept(same -> {
          if (!same) {
            throw required.failure().get();
          }
        });
  }

  private static boolean isReplaced(Throwable thrown) {
    Failure failure = CapstanException.from(thrown).failure();
    return failure == Failure.KEYSPACE_UNKNOWN || failure == Failure.OPERATION_UNSUPPORTED;
  }

  /** Throws if the attempt also uses a required row, because a key may have only one step. */
  void requireUnused(LockSet used) {
    for (TransactionKey key : rows.keySet()) {
      if (used.rows().containsKey(key) || used.written().contains(key)) {
        throw new IllegalStateException(
            "the transaction wrote nothing, because it requires %s and also reads or writes it; do only one of these"
                .formatted(key.describe()));
      }
    }
  }

  /** Returns {@code steps}, followed by a check of each required row. */
  List<Transact.Step> addedTo(List<Transact.Step> steps) {
    List<Transact.Step> all = new ArrayList<>(steps);
    rows.forEach((key, required) ->
        all.add(
            key.newStep()
                .setCheck(Check.newBuilder().setKey(key.bytes()).setVersion(required.version()))
                .build()));
    return all;
  }

  /** Returns the outcome of a commit, or throws if its conflict is a failed requirement. */
  Optional<TransactionConflict> enforce(Optional<TransactionConflict> outcome) {
    Optional<Required> failed = outcome.map(TransactionConflict::key).map(rows::get);
    if (failed.isPresent()) {
      throw failed.get().failure().get();
    }
    return outcome;
  }
}
