package io.capstan.etcd.kv;

import com.google.protobuf.ByteString;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.Keys;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Comparison;
import io.capstan.v1.Comparison.Relation;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Transaction;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** A converter of etcd transactions that rejects the same requests as etcd. */
record TxnRequests(Keys keys) {
  /** etcd's default for max-txn-ops. */
  private static final int OPS_MAX = 128;

  // jetcd's generated classes lack the lease comparison, which etcd has supported since 3.3.
  private static final int TARGET_LEASE = 4;
  private static final int FIELD_LEASE = 8;

  /** etcd's default for max-request-bytes, plus room for the key of a value of that size. */
  private static final int REQUEST_BYTES_MAX =
      Limits.LARGE_VALUE_BYTES_MAX + 2 * Limits.KEY_BYTES_MAX;

  /** Returns true if no branch has a put or a delete, and all ranges satisfy the condition. */
  static boolean hasOnlyRanges(TxnRequest request, Predicate<RangeRequest> condition) {
    return hasOnlyRanges(request.getSuccessList(), condition)
        && hasOnlyRanges(request.getFailureList(), condition);
  }

  private static boolean hasOnlyRanges(List<RequestOp> branch, Predicate<RangeRequest> condition) {
    for (RequestOp op : branch) {
      boolean holds =
          op.hasRequestTxn()
              ? hasOnlyRanges(op.getRequestTxn(), condition)
              : op.hasRequestRange() && condition.test(op.getRequestRange());
      if (!holds) {
        return false;
      }
    }
    return true;
  }

  Transaction of(PutRequest request) {
    return Transaction.newBuilder()
        .addThen(Transaction.Step.newBuilder().setPut(put(request)))
        .build();
  }

  Transaction of(TxnRequest request) {
    Transaction transaction = of(request, OPS_MAX);
    var unused = Writes.of(transaction);
    if (request.getSerializedSize() > REQUEST_BYTES_MAX && !hasOnlyRanges(request, range -> true)) {
      throw EtcdError.REQUEST_TOO_LARGE.exception();
    }
    return transaction;
  }

  private Transaction of(TxnRequest request, int opsMax) {
    int ops =
        Math.max(
            request.getCompareCount(),
            Math.max(request.getSuccessCount(), request.getFailureCount()));
    if (ops > opsMax) {
      throw EtcdError.TOO_MANY_OPS.exception();
    }
    Transaction.Builder transaction = Transaction.newBuilder();
    request.getCompareList().forEach(compare -> transaction.addComparisons(comparison(compare)));
    request.getSuccessList().forEach(op -> transaction.addThen(step(op, opsMax - ops)));
    request.getFailureList().forEach(op -> transaction.addOtherwise(step(op, opsMax - ops)));
    return transaction.build();
  }

  private Comparison comparison(Compare compare) {
    Comparison.Builder comparison =
        Comparison.newBuilder()
            .setKeys(keys.range(compare.getKey(), compare.getRangeEnd()))
            .setRelation(
                switch (compare.getResult()) {
                  case EQUAL -> Relation.RELATION_EQUAL;
                  case NOT_EQUAL -> Relation.RELATION_NOT_EQUAL;
                  case LESS -> Relation.RELATION_LESS;
                  case GREATER -> Relation.RELATION_GREATER;
                  case UNRECOGNIZED -> throw unknown("the result of a comparison");
                });
    return switch (compare.getTarget()) {
      case VERSION -> comparison.setWrites(compare.getVersion()).build();
      case CREATE -> comparison.setCreated(compare.getCreateRevision()).build();
      case MOD -> comparison.setModified(compare.getModRevision()).build();
      case VALUE -> comparison.setValue(compare.getValue()).build();
      case UNRECOGNIZED -> comparison.setLease(lease(compare)).build();
    };
  }

  private static long lease(Compare compare) {
    if (compare.getTargetValue() != TARGET_LEASE) {
      throw unknown("the target of a comparison");
    }
    List<Long> given = compare.getUnknownFields().getField(FIELD_LEASE).getVarintList();
    return given.isEmpty() ? 0 : given.get(given.size() - 1);
  }

  private Transaction.Step step(RequestOp op, int opsMax) {
    Transaction.Step.Builder step = Transaction.Step.newBuilder();
    switch (op.getRequestCase()) {
      case REQUEST_RANGE -> step.setRange(RangeCall.firstPage(op.getRequestRange(), keys));
      case REQUEST_PUT -> step.setPut(put(op.getRequestPut()));
      case REQUEST_DELETE_RANGE ->
          step.getDeleteBuilder()
              .setKeys(
                  keys.range(
                      op.getRequestDeleteRange().getKey(),
                      op.getRequestDeleteRange().getRangeEnd()))
              .setWantBefore(op.getRequestDeleteRange().getPrevKv());
      case REQUEST_TXN -> step.setNested(of(op.getRequestTxn(), opsMax));
      case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
    }
    return step.build();
  }

  private Transaction.Put put(PutRequest put) {
    ByteString key = keys.stored(put.getKey());
    if (put.getIgnoreValue() && !put.getValue().isEmpty()) {
      throw EtcdError.VALUE_PROVIDED.exception();
    }
    if (put.getIgnoreLease() && put.getLease() != 0) {
      throw EtcdError.LEASE_PROVIDED.exception();
    }
    return Transaction.Put.newBuilder()
        .setKey(key)
        .setValue(put.getValue())
        .setLease(put.getLease())
        .setKeepValue(put.getIgnoreValue())
        .setKeepLease(put.getIgnoreLease())
        .setWantBefore(put.getPrevKv())
        .build();
  }

  private static RuntimeException unknown(String what) {
    return Status.INVALID_ARGUMENT
        .withDescription("capstan: " + what + " is not known")
        .asRuntimeException();
  }

  /**
   * The keys that a set of steps may write. etcd rejects a transaction in which either branch may
   * write a key twice.
   */
  private record Writes(Set<ByteString> puts, List<KeyRange> deletes) {
    static Writes of(Transaction transaction) {
      Writes either = of(transaction.getThenList());
      either.add(of(transaction.getOtherwiseList()));
      return either;
    }

    private static Writes of(List<Transaction.Step> branch) {
      Writes all = new Writes(new HashSet<>(), new ArrayList<>());
      for (Transaction.Step step : branch) {
        Writes more =
            step.hasNested()
                ? of(step.getNested())
                : new Writes(
                    step.hasPut() ? Set.of(step.getPut().getKey()) : Set.of(),
                    step.hasDelete() ? List.of(step.getDelete().getKeys()) : List.of());
        if (more.puts.stream().anyMatch(all::has) || all.puts.stream().anyMatch(more::has)) {
          throw EtcdError.DUPLICATE_KEY.exception();
        }
        all.add(more);
      }
      return all;
    }

    private void add(Writes more) {
      puts.addAll(more.puts);
      deletes.addAll(more.deletes);
    }

    private boolean has(ByteString key) {
      return puts.contains(key) || deletes.stream().anyMatch(keys -> KeyRanges.contains(keys, key));
    }
  }
}
