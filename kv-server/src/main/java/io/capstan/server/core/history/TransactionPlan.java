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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The evaluation of a transaction into a list of edits. It does not modify the history, so any step
 * can still reject the transaction. Confined to the apply thread.
 */
final class TransactionPlan {
  /** The number of compared value bytes that count as one extra row. */
  private static final int ROW_BYTES = 4096;

  private final HistoryView view;
  private final Leases leases;
  private final Budget budget;
  private final Map<ByteString, Edit> edits = new LinkedHashMap<>();
  private final List<KeyRange> deleted = new ArrayList<>();
  private final HistoryOutcome.Builder outcome = HistoryOutcome.newBuilder();

  /** Evaluates the transaction, and throws {@link CapstanException} if it is rejected. */
  TransactionPlan(Transaction transaction, HistoryView view, Leases leases, Budget budget) {
    this.view = view;
    this.leases = leases;
    this.budget = budget;
    budget.beginCommand();
    plan(transaction);
  }

  List<Edit> edits() {
    return List.copyOf(edits.values());
  }

  /** Returns the outcome, without its revision set. */
  HistoryOutcome.Builder outcome() {
    return outcome;
  }

  private void plan(Transaction transaction) {
    boolean succeeded = transaction.getComparisonsList().stream().allMatch(this::holds);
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
    if (edits.containsKey(key)
        || deleted.stream().anyMatch(keys -> KeyRanges.contains(keys, key))) {
      throw duplicateWrite();
    }
    RowState before = view.latest(key);
    if (before == null && (put.getKeepValue() || put.getKeepLease())) {
      throw CapstanException.of(
          Failure.ROW_ABSENT, "a put is to keep the value or lease of a row that is not there");
    }
    if (put.getLease() != 0) {
      var unused = leases.requireLive(put.getLease());
    }
    long lease = before != null && put.getKeepLease() ? before.getLease() : put.getLease();
    edits.put(key, Edit.put(key, before, put.getKeepValue() ? null : put.getValue(), lease));
    outcome.addChanges(1);
  }

  private void delete(KeyRange keys) {
    if (edits.values().stream()
        .anyMatch(edit -> !edit.deletes() && KeyRanges.contains(keys, edit.key()))) {
      throw duplicateWrite();
    }
    deleted.add(keys);
    int before = edits.size();
    for (Keyed<RowState> row : rows(keys)) {
      edits.putIfAbsent(row.key(), Edit.delete(row.key(), row.value()));
    }
    outcome.addChanges(edits.size() - before);
  }

  private static CapstanException duplicateWrite() {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "a key that a transaction puts may not be written by another step");
  }

  private boolean holds(Comparison comparison) {
    List<Keyed<RowState>> rows = rows(comparison.getKeys());
    return rows.isEmpty()
        ? !comparison.hasValue()
            && holds(comparison, ByteString.EMPTY, RowState.getDefaultInstance())
        : rows.stream().allMatch(row -> holds(comparison, row.key(), row.value()));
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
    budget.spend(value.size() / ROW_BYTES);
    return value;
  }

  /** Returns the rows of a range as they were before the transaction, by user key. */
  private List<Keyed<RowState>> rows(KeyRange keys) {
    if (KeyRanges.isOne(keys)) {
      RowState row = view.latest(keys.getStart());
      return row == null ? List.of() : List.of(new Keyed<>(keys.getStart(), row));
    }
    List<Keyed<RowState>> rows = new ArrayList<>();
    ByteString from = HistoryKeys.row(keys.getStart());
    for (Keyed<RowState> row :
        view.records()
            .scan(from, HistoryKeys.rowsEnd(keys), Limits.SCAN_ROWS_MAX, RowState.parser())) {
      budget.spend(Budget.rowsOf(row.key()));
      rows.add(new Keyed<>(HistoryKeys.keyOfRow(row.key()), row.value()));
    }
    return rows;
  }
}
