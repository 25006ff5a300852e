package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.Comparison;
import io.capstan.v1.KeyRange;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import io.capstan.v1.TransactionResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A reference model of a keyspace with history, which copies all rows for each revision. */
final class HistoryModel {
  final List<Change> changes = new ArrayList<>();
  private final List<TreeMap<ByteString, RowRevision>> revisions =
      new ArrayList<>(List.of(new TreeMap<>(KeyRanges.ORDER)));
  private final Map<Long, Long> leaseEnds = new HashMap<>();
  private final Map<Long, Long> leaseTtls = new HashMap<>();
  private long nowMillis;

  long revision() {
    return revisions.size();
  }

  List<RowRevision> rows(KeyRange keys, long revision) {
    return rows(keys, revisions.get((int) revision - 1));
  }

  private static List<RowRevision> rows(KeyRange keys, Map<ByteString, RowRevision> all) {
    return all.values().stream().filter(row -> KeyRanges.contains(keys, row.getKey())).toList();
  }

  void tick(long millis) {
    nowMillis = millis;
    leaseEnds.entrySet().stream()
        .filter(lease -> lease.getValue() <= millis)
        .sorted(Map.Entry.<Long, Long>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::revoke);
  }

  void grant(long id, long ttlMillis) {
    require(!leaseEnds.containsKey(id), Failure.LEASE_EXISTS);
    leaseTtls.put(id, ttlMillis);
    leaseEnds.put(id, nowMillis + ttlMillis);
  }

  void keepAlive(long id) {
    require(leaseEnds.containsKey(id), Failure.LEASE_UNKNOWN);
    leaseEnds.put(id, nowMillis + leaseTtls.getOrDefault(id, 0L));
  }

  void revoke(long id) {
    require(leaseEnds.remove(id) != null, Failure.LEASE_UNKNOWN);
    Transaction.Builder deletes = Transaction.newBuilder();
    rows(KeyRanges.ALL, revision()).stream()
        .filter(row -> row.getLease() == id)
        .forEach(row ->
            deletes.addThenBuilder().getDeleteBuilder().setKeys(KeyRanges.one(row.getKey())));
    var unused = transact(deletes.build());
  }

  TransactionResult transact(Transaction transaction) {
    Run run = new Run();
    TransactionResult result = run.of(transaction);
    if (!run.made.isEmpty()) {
      revisions.add(run.rows);
      changes.addAll(run.made);
    }
    return result;
  }

  private static void require(boolean holds, Failure otherwise) {
    if (!holds) {
      throw CapstanException.of(otherwise, "in the model");
    }
  }

  private final class Run {
    private final TreeMap<ByteString, RowRevision> rows =
        new TreeMap<>(revisions.get(revisions.size() - 1));
    private final List<Change> made = new ArrayList<>();
    private final List<KeyRange> written = new ArrayList<>();

    TransactionResult of(Transaction transaction) {
      boolean holds = transaction.getComparisonsList().stream().allMatch(this::holds);
      TransactionResult.Builder result = TransactionResult.newBuilder().setSucceeded(holds);
      for (Transaction.Step step :
          holds ? transaction.getThenList() : transaction.getOtherwiseList()) {
        TransactionResult.Step.Builder stepResult = result.addStepsBuilder();
        if (step.hasRange()) {
          List<RowRevision> found = rows(step.getRange().getKeys(), rows);
          stepResult.getRangeBuilder().addAllRows(found).setCount(found.size());
        } else if (step.hasPut()) {
          put(step.getPut(), stepResult.getWrittenBuilder());
        } else if (step.hasDelete()) {
          delete(step.getDelete().getKeys(), stepResult.getWrittenBuilder());
        } else {
          stepResult.setNested(of(step.getNested()));
        }
      }
      return result.build();
    }

    private void put(Transaction.Put put, TransactionResult.Written.Builder stepResult) {
      ByteString key = put.getKey();
      require(
          written.stream().noneMatch(keys -> KeyRanges.contains(keys, key)),
          Failure.INVALID_ARGUMENT);
      RowRevision before = rows.get(key);
      require(before != null || !(put.getKeepValue() || put.getKeepLease()), Failure.ROW_ABSENT);
      require(put.getLease() == 0 || leaseEnds.containsKey(put.getLease()), Failure.LEASE_UNKNOWN);
      RowRevision.Builder after =
          before == null
              ? RowRevision.newBuilder().setKey(key).setCreated(revision() + 1)
              : before.toBuilder();
      after.setModified(revision() + 1).setWrites(after.getWrites() + 1);
      after.setValue(put.getKeepValue() ? after.getValue() : put.getValue());
      after.setLease(put.getKeepLease() ? after.getLease() : put.getLease());
      Change.Builder change =
          Change.newBuilder()
              .setRevision(revision() + 1)
              .setKey(key)
              .setAfter(after)
              .setBeforeKnown(true);
      if (before != null) {
        change.setBefore(before);
        stepResult.addBefore(before);
      }
      stepResult.setRows(1);
      rows.put(key, after.build());
      made.add(change.build());
      written.add(KeyRanges.one(key));
    }

    private void delete(KeyRange keys, TransactionResult.Written.Builder stepResult) {
      require(
          made.stream()
              .noneMatch(change -> change.hasAfter() && KeyRanges.contains(keys, change.getKey())),
          Failure.INVALID_ARGUMENT);
      written.add(keys);
      for (RowRevision row : rows(keys, rows)) {
        rows.remove(row.getKey());
        made.add(
            Change.newBuilder()
                .setRevision(revision() + 1)
                .setKey(row.getKey())
                .setBefore(row)
                .setBeforeKnown(true)
                .build());
        stepResult.setRows(stepResult.getRows() + 1).addBefore(row);
      }
    }

    private boolean holds(Comparison comparison) {
      List<RowRevision> found = rows(comparison.getKeys(), revision());
      if (found.isEmpty() && comparison.hasValue()) {
        return false;
      }
      RowRevision given =
          RowRevision.newBuilder()
              .setValue(comparison.getValue())
              .setCreated(comparison.getCreated())
              .setModified(comparison.getModified())
              .setWrites(comparison.getWrites())
              .setLease(comparison.getLease())
              .build();
      Comparator<RowRevision> order =
          switch (comparison.getGivenCase()) {
            case VALUE -> Comparator.comparing(RowRevision::getValue, KeyRanges.ORDER);
            case CREATED -> Comparator.comparingLong(RowRevision::getCreated);
            case MODIFIED -> Comparator.comparingLong(RowRevision::getModified);
            case WRITES -> Comparator.comparingLong(RowRevision::getWrites);
            default -> Comparator.comparingLong(RowRevision::getLease);
          };
      return (found.isEmpty() ? List.of(RowRevision.getDefaultInstance()) : found)
          .stream()
              .map(row -> order.compare(row, given))
              .allMatch(sign ->
                  switch (comparison.getRelation()) {
                    case RELATION_EQUAL -> sign == 0;
                    case RELATION_NOT_EQUAL -> sign != 0;
                    case RELATION_LESS -> sign < 0;
                    default -> sign > 0;
                  });
    }
  }
}
