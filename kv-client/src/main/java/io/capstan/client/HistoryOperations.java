package io.capstan.client;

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

/** The operations on one shard's history from which recipes such as locks are built. */
public interface HistoryOperations {
  /** Runs a transaction atomically. */
  CompletionStage<HistoryResult> transact(Transaction transaction);

  /** Returns one page of rows, at the current or a past revision. */
  CompletionStage<HistoryResult> range(Range range);

  /** Returns one page of changes. */
  CompletionStage<ChangesResult> changes(ReadChanges request);

  /** Returns the rows of {@code first} and of all subsequent pages. */
  default CompletionStage<List<RowRevision>> allRows(RangeResult first) {
    return allRows(first, new ArrayList<>());
  }

  private CompletionStage<List<RowRevision>> allRows(RangeResult page, List<RowRevision> rows) {
    rows.addAll(page.getRowsList());
    return page.hasNext()
        ? range(page.getNext()).thenCompose(next -> allRows(next.getRange(), rows))
        : CompletableFuture.completedFuture(rows);
  }
}
