package io.capstan.etcd.lock;

import io.capstan.client.HistoryOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.MemoryBudget;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The history as a wait queue reads it: without values, and up to a limit. The name of a lock or
 * election can be any prefix, including one with more rows than the heap holds. A list is charged
 * to the budget while it waits for further pages.
 */
record QueueHistory(HistoryOperations history, MemoryBudget budget) implements HistoryOperations {
  /** Room for tens of thousands of waiters. */
  private static final long BYTES_MAX = 8 << 20;

  @Override
  public CompletionStage<HistoryResult> transact(Transaction transaction) {
    return history.transact(transaction);
  }

  @Override
  public CompletionStage<HistoryResult> range(Range range) {
    return history.range(range.toBuilder().setKeysOnly(true).build());
  }

  @Override
  public CompletionStage<ChangesResult> changes(ReadChanges request) {
    return history.changes(request);
  }

  @Override
  public CompletionStage<List<RowRevision>> allRows(RangeResult first) {
    MemoryAccount account = budget.open(/* abort= */ () -> {});
    return CompletableFuture.completedFuture(first)
        .thenCompose(page -> collect(page, new ArrayList<>(), account))
        .whenComplete((rows, failure) -> account.close());
  }

  private CompletionStage<List<RowRevision>> collect(
      RangeResult page, List<RowRevision> rows, MemoryAccount account) {
    rows.addAll(page.getRowsList());
    long bytes = page.getSerializedSize() + (long) page.getRowsCount() * MemoryAccount.ROW_BYTES;
    if (account.charged() + bytes > BYTES_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "the keys under this lock or election need more than %d MiB; choose a name that is not a prefix of other keys"
              .formatted(BYTES_MAX >> 20));
    }
    if (page.hasNext() && !account.tryCharge(bytes)) {
      throw CapstanException.of(
          Failure.OVERLOADED, "this node has no memory to list the waiters; try again");
    }
    return page.hasNext()
        ? range(page.getNext()).thenCompose(next -> collect(next.getRange(), rows, account))
        : CompletableFuture.completedFuture(rows);
  }
}
