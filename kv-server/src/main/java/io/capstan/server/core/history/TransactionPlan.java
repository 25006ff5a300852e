package io.capstan.server.core.history;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.HistoryOutcome;
import io.capstan.log.v1.RowState;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.v1.Comparison;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Transaction;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * The evaluation of a transaction into a list of edits. It does not modify the history, so any step
 * can still reject the transaction. Not thread-safe.
 */
final class TransactionPlan {
  /** The number of compared value bytes that count as one extra row. */
  private static final int ROW_BYTES = 4096;

  private final HistoryView view;
  private final LongConsumer requireLease;
  private final boolean large;
  private final Budget budget;
  private final List<Edits> edits = new ArrayList<>();
  private final Set<ByteString> putKeys = new HashSet<>();
  private final List<KeyRange> deleted = new ArrayList<>();
  private final HistoryOutcome.Builder outcome = HistoryOutcome.newBuilder();

  /** Evaluates the transaction, and throws {@link CapstanException} if it is rejected. */
  TransactionPlan(
      Transaction transaction,
      HistoryView view,
      LongConsumer requireLease,
      Budget budget,
      boolean large) {
    this.view = view;
    this.requireLease = requireLease;
    this.large = large;
    this.budget = budget;
    budget.beginCommand();
    plan(transaction);
  }

  List<Edits> edits() {
    return edits;
  }

  /** Returns the outcome, without its revision set. */
  HistoryOutcome.Builder outcome() {
    return outcome;
  }

  private void plan(Transaction transaction) {
    boolean succeeded = true;
    for (Comparison comparison : transaction.getComparisonsList()) {
      succeeded = succeeded && holds(comparison);
    }
    outcome.addSucceeded(succeeded);
    for (Transaction.Step step :
        succeeded ? transaction.getThenList() : transaction.getOtherwiseList()) {
      switch (step.getKindCase()) {
        case RANGE -> RangeReads.check(view, step.getRange());
        case PUT -> put(step.getPut());
        case DELETE -> delete(step.getDelete().getKeys());
        case NESTED -> plan(step.getNested());
        case KIND_NOT_SET -> throw new IllegalStateException("unknown kind of step");
      }
    }
  }

  private void put(Transaction.Put put) {
    ByteString key = put.getKey();
    if (!putKeys.add(key) || isInAny(deleted, key)) {
      throw duplicateWrite();
    }
    RowState before = view.latest(key);
    if (before == null && (put.getKeepValue() || put.getKeepLease())) {
      throw CapstanException.of(
          Failure.ROW_ABSENT, "a put is to keep the value or lease of a row that is not there");
    }
    if (put.getLease() != 0) {
      requireLease.accept(put.getLease());
    }
    long lease = before != null && put.getKeepLease() ? before.getLease() : put.getLease();
    edits.add(Edit.put(key, before, put.getKeepValue() ? null : put.getValue(), lease));
    outcome.addChanges(1);
  }

  private void delete(KeyRange keys) {
    for (ByteString key : putKeys) {
      if (KeyRanges.contains(keys, key)) {
        throw duplicateWrite();
      }
    }
    List<KeyRange> earlier = List.copyOf(deleted);
    deleted.add(keys);
    Iterable<Keyed<RowState>> rows = rows(keys);
    int count = 0;
    int cost = 0;
    for (Keyed<RowState> row : rows) {
      cost += charge(keys, row);
      count += isInAny(earlier, row.key()) ? 0 : 1;
    }
    Iterable<Edit> deletions =
        Sequences.map(
            Sequences.filter(rows, row -> !isInAny(earlier, row.key())),
            row -> Edit.delete(row.key(), row.value()));
    if (large && count > 0 && !budget.take(cost)) {
      edits.add(new Edits.Bulk(count, deletions));
    } else {
      edits.addAll(Sequences.first(deletions, count));
    }
    outcome.addChanges(count);
  }

  private static boolean isInAny(List<KeyRange> ranges, ByteString key) {
    for (KeyRange keys : ranges) {
      if (KeyRanges.contains(keys, key)) {
        return true;
      }
    }
    return false;
  }

  private static CapstanException duplicateWrite() {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "a key that a transaction puts may not be written by another step");
  }

  private boolean holds(Comparison comparison) {
    Iterable<Keyed<RowState>> rows = rows(comparison.getKeys());
    // The order of charges determines the outcome, and must be the same in every release.
    rows.forEach(row -> charge(comparison.getKeys(), row));
    boolean found = false;
    for (Keyed<RowState> row : rows) {
      if (!holds(comparison, row.key(), row.value())) {
        return false;
      }
      found = true;
    }
    return found
        || (!comparison.hasValue()
            && holds(comparison, ByteString.EMPTY, RowState.getDefaultInstance()));
  }

  private boolean holds(Comparison comparison, ByteString key, RowState row) {
    int order =
        switch (comparison.getGivenCase()) {
          case VALUE -> KeyRanges.ORDER.compare(value(key, row), comparison.getValue());
          case CREATED -> Long.compare(row.getCreated(), comparison.getCreated());
          case MODIFIED -> Long.compare(row.getModified(), comparison.getModified());
          case WRITES -> Long.compare(row.getWrites(), comparison.getWrites());
          case LEASE -> Long.compare(row.getLease(), comparison.getLease());
          case GIVEN_NOT_SET -> throw new IllegalStateException("unknown field in a comparison");
        };
    return switch (comparison.getRelation()) {
      case RELATION_EQUAL -> order == 0;
      case RELATION_NOT_EQUAL -> order != 0;
      case RELATION_LESS -> order < 0;
      case RELATION_GREATER -> order > 0;
      case RELATION_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalStateException("unknown relation in a comparison");
    };
  }

  private ByteString value(ByteString key, RowState row) {
    ByteString value = view.value(key, row);
    int rows = value.size() / ROW_BYTES;
    spend(rows, rows * Budget.ROW_BYTES);
    return value;
  }

  /** Charges a row that a range selects, and returns its cost. A single key costs nothing. */
  private int charge(KeyRange keys, Keyed<RowState> row) {
    int cost = KeyRanges.isOne(keys) ? 0 : Budget.rowsOf(HistoryKeys.row(row.key()));
    spend(cost, cost == 0 ? 0 : Budget.bytesOf(row.key()));
    return cost;
  }

  private void spend(int rows, int bytes) {
    if (large) {
      budget.spendLarge(bytes);
    } else {
      budget.spend(rows);
    }
  }

  /** Returns the rows of a range as they were before the transaction, by user key. */
  private Iterable<Keyed<RowState>> rows(KeyRange keys) {
    if (KeyRanges.isOne(keys)) {
      RowState row = view.latest(keys.getStart());
      return row == null ? List.of() : List.of(new Keyed<>(keys.getStart(), row));
    }
    return Sequences.map(
        view.records()
            .scan(
                HistoryKeys.row(keys.getStart()),
                HistoryKeys.rowsEnd(keys),
                Limits.SCAN_ROWS_MAX,
                RowState.parser()),
        row -> new Keyed<>(HistoryKeys.keyOfRow(row.key()), row.value()));
  }
}
