package io.capstan.server.core.history;

import io.capstan.limits.Limits;
import io.capstan.log.v1.ChangeRecord;
import io.capstan.log.v1.HistoryOutcome;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.RangeResult;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import io.capstan.v1.TransactionResult;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * A builder of a transaction's result from its logged outcome. Reads are evaluated here, at their
 * positions in the history, so only the responding replica performs them and the deduplication
 * table stores no rows.
 */
public final class TransactionResults {
  private final @Nullable HistoryView view;
  private final long revision;
  private final boolean wrote;
  private final Iterator<Boolean> branches;
  private final Iterator<Integer> changes;
  private int changed;
  private int previousRows;
  private long bytes;
  private boolean wantsRows;

  private TransactionResults(HistoryOutcome outcome, @Nullable HistoryView view) {
    this.view = view;
    this.revision = outcome.getRevision();
    this.wrote = wrote(outcome);
    this.branches = outcome.getSucceededList().iterator();
    this.changes = outcome.getChangesList().iterator();
  }

  private static boolean wrote(HistoryOutcome outcome) {
    for (int i = 0; i < outcome.getChangesCount(); i++) {
      if (outcome.getChanges(i) > 0) {
        return true;
      }
    }
    return false;
  }

  /** Evaluates a transaction that has no puts or deletes. */
  public static TransactionResult ofReadOnly(Transaction transaction, HistoryView view) {
    var plan = new TransactionPlan(transaction, view, lease -> {}, new Budget(), true);
    return withRows(
        transaction, plan.outcome().setRevision(view.head().getRevision()).build(), view);
  }

  /** Returns true if any executed step returns rows. */
  public static boolean wantRows(Transaction transaction, HistoryOutcome outcome) {
    TransactionResults results = new TransactionResults(outcome, null);
    var unused = results.of(transaction);
    return results.wantsRows;
  }

  public static TransactionResult withoutRows(Transaction transaction, HistoryOutcome outcome) {
    return new TransactionResults(outcome, null).of(transaction);
  }

  /** Returns a result with only its branches and its numbers of changed rows. */
  public static TransactionResult withoutRows(TransactionResult result) {
    var outline = TransactionResult.newBuilder().setSucceeded(result.getSucceeded());
    for (TransactionResult.Step step : result.getStepsList()) {
      var copy = TransactionResult.Step.newBuilder();
      outline.addSteps(
          switch (step.getKindCase()) {
            case NESTED -> copy.setNested(withoutRows(step.getNested()));
            case WRITTEN -> copy.setWritten(step.getWritten().toBuilder().clearBefore());
            case RANGE, KIND_NOT_SET -> copy.setRange(RangeResult.getDefaultInstance());
          });
    }
    return outline.build();
  }

  /**
   * Returns the result with rows.
   *
   * @param view a view taken at any time after the transaction
   * @throws io.capstan.error.CapstanException REVISION_COMPACTED or LIMIT_EXCEEDED
   */
  public static TransactionResult withRows(
      Transaction transaction, HistoryOutcome outcome, HistoryView view) {
    TransactionResult result = new TransactionResults(outcome, view).of(transaction);
    Limits.checkAnswer(
        result.getSerializedSize() + (long) Limits.SCAN_BYTES_MAX); // leaves headroom
    return result;
  }

  private TransactionResult of(Transaction transaction) {
    boolean succeeded = branches.next();
    TransactionResult.Builder result = TransactionResult.newBuilder().setSucceeded(succeeded);
    for (Transaction.Step step :
        succeeded ? transaction.getThenList() : transaction.getOtherwiseList()) {
      TransactionResult.Step.Builder stepResult = result.addStepsBuilder();
      switch (step.getKindCase()) {
        case RANGE -> stepResult.setRange(read(step.getRange()));
        case PUT -> stepResult.setWritten(written(step.getPut().getWantBefore()));
        case DELETE -> stepResult.setWritten(written(step.getDelete().getWantBefore()));
        case NESTED -> stepResult.setNested(of(step.getNested()));
        case KIND_NOT_SET -> throw new AssertionError("already validated");
      }
    }
    return result.build();
  }

  private Position position() {
    return wrote ? HistoryKeys.position(revision, changed) : HistoryKeys.position(revision + 1, 0);
  }

  private RangeResult read(Range range) {
    wantsRows = true;
    if (view == null) {
      return RangeResult.getDefaultInstance();
    }
    RangeResult page = RangeReads.page(view, range, position(), Limits.SCAN_BYTES_MAX - bytes);
    bytes += page.getSerializedSize();
    return page;
  }

  private TransactionResult.Written written(boolean wantBefore) {
    int rows = changes.next();
    TransactionResult.Written.Builder written =
        TransactionResult.Written.newBuilder().setRows(rows);
    wantsRows |= wantBefore && rows > 0;
    if (view != null && wantBefore && rows > 0) {
      view.requireKept(revision);
      if (rows > 1) {
        previousRows += rows;
        Limits.checkTransactionRows(
            previousRows); // many short rows take far more heap than their size
      }
      Iterator<Keyed<ChangeRecord>> stored = ChangeReads.from(view, position()).iterator();
      for (int i = 0; i < rows; i++) {
        ChangeRecord change = stored.next().value();
        if (change.hasBefore()) {
          RowRevision before = view.row(change.getKey(), change.getBefore(), true);
          bytes += before.getSerializedSize();
          Limits.checkBatchAnswer(bytes);
          written.addBefore(before);
        }
      }
    }
    changed += rows;
    return written.build();
  }
}
