package io.capstan.server.frontend.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.v1.Comparison;
import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.Retention;
import io.capstan.v1.Transaction;

/**
 * {@link Validation} for keyspaces with history. Their writes are logged verbatim, so unknown
 * fields are rejected: a replica of a later release would act on them and diverge.
 */
final class HistoryValidation {
  /** The highest accepted revision, chosen so that adding 1 cannot overflow. */
  private static final long REVISION_MAX = Long.MAX_VALUE - 1;

  /** The kinds of transaction, which differ in the steps and values that they may have. */
  private enum Kind {
    STANDARD,
    LARGE,
    READ_ONLY
  }

  private HistoryValidation() {}

  static void check(HistoryWrite write) {
    rejectUnknownFields(write);
    Limits.checkFrame(write.getSerializedSize());
    switch (write.getKindCase()) {
      case TRANSACTION ->
          Limits.checkBatch(
              Math.max(
                  1,
                  transaction(
                      write.getTransaction(), 1, write.getLarge() ? Kind.LARGE : Kind.STANDARD)));
      case GRANT -> {
        rejectUnknownFields(write.getGrant());
        Limits.checkTtl(write.getGrant().getTtlMillis());
        require(write.getGrant().getTtlMillis() > 0, "a lease needs a time to live");
      }
      case KEEP_ALIVE, REVOKE -> {}
      case COMPACT -> revision(write.getCompact());
      case KIND_NOT_SET -> require(false, "unknown kind of write");
    }
  }

  static void check(HistoryRead read) {
    rejectUnknownFields(read);
    if (read.hasRange()) {
      range(read.getRange());
    } else if (read.hasTransaction()) {
      Limits.checkFrame(read.getSerializedSize());
      Limits.checkBatch(Math.max(1, transaction(read.getTransaction(), 1, Kind.READ_ONLY)));
    }
    bound(read.getLease().getStart());
  }

  static void check(ReadChanges read) {
    keys(read.getKeys());
    if (read.hasFrom()) {
      position(read.getFrom());
    }
  }

  static void check(ReadMergesRequest read, Keyspace keyspace) {
    keys(read.getKeys());
    if (keyspace.getMode() != Mode.MODE_EVENTUAL || keyspace.getSiblings()) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' %s"
              .formatted(
                  keyspace.getName(),
                  keyspace.getSiblings()
                      ? "stores siblings and cannot be watched; read its rows instead"
                      : "is STRONG and has no merge log; read its changes instead"));
    }
  }

  static void check(Retention retention) {
    rejectUnknownFields(retention);
    Limits.checkTtl(retention.getMillis());
    require(retention.getRevisions() >= 0, "history retention must be less than 2^63 revisions");
    require(
        retention.getMillis() == 0 || retention.getRevisions() == 0,
        "history retention is either a duration or a number of revisions, not both");
  }

  /** Validates a transaction and counts its comparisons and steps, including nested ones. */
  private static int transaction(Transaction transaction, int depth, Kind kind) {
    rejectUnknownFields(transaction);
    Limits.checkTransactionDepth(depth);
    transaction.getComparisonsList().forEach(each -> comparison(each, kind));
    int parts = transaction.getComparisonsCount();
    for (Transaction.Step step : transaction.getThenList()) {
      parts += step(step, depth, kind);
    }
    for (Transaction.Step step : transaction.getOtherwiseList()) {
      parts += step(step, depth, kind);
    }
    return parts;
  }

  private static int step(Transaction.Step step, int depth, Kind kind) {
    require(
        kind != Kind.READ_ONLY || !(step.hasPut() || step.hasDelete()),
        "a transaction in a read must not put or delete; send it as a write");
    rejectUnknownFields(step);
    switch (step.getKindCase()) {
      case RANGE -> range(step.getRange());
      case PUT -> put(step.getPut(), kind);
      case DELETE -> {
        rejectUnknownFields(step.getDelete());
        require(step.getDelete().hasKeys(), "a delete needs a key range");
        keys(step.getDelete().getKeys());
      }
      case NESTED -> {
        return 1 + transaction(step.getNested(), depth + 1, kind);
      }
      case KIND_NOT_SET -> require(false, "unknown kind of transaction step");
    }
    return 1;
  }

  private static void put(Transaction.Put put, Kind kind) {
    rejectUnknownFields(put);
    Limits.checkKey(put.getKey().size());
    value(put.getValue(), kind);
    require(
        !put.getKeepValue() || put.getValue().isEmpty(),
        "a put with keep_value must not specify a value");
    require(
        !put.getKeepLease() || put.getLease() == 0,
        "a put with keep_lease must not specify a lease");
  }

  private static void value(ByteString value, Kind kind) {
    if (kind == Kind.STANDARD) {
      Limits.checkValue(value.size());
    } else {
      Limits.checkLargeValue(value.size());
    }
  }

  private static void comparison(Comparison comparison, Kind kind) {
    rejectUnknownFields(comparison);
    keys(comparison.getKeys());
    value(comparison.getValue(), kind);
    require(
        comparison.getGivenCase() != Comparison.GivenCase.GIVEN_NOT_SET,
        "a comparison needs an operand");
    require(
        comparison.getRelation() != Comparison.Relation.RELATION_UNSPECIFIED
            && comparison.getRelation() != Comparison.Relation.UNRECOGNIZED,
        "a comparison needs a relation: equal, not equal, less or greater");
  }

  private static void range(Range range) {
    rejectUnknownFields(range);
    keys(range.getKeys());
    Limits.checkScanRows(range.getLimit());
    if (range.hasRevision()) {
      revision(range.getRevision());
    } else if (range.hasBefore()) {
      position(range.getBefore());
    }
  }

  private static void keys(KeyRange keys) {
    rejectUnknownFields(keys);
    bound(keys.getStart());
    bound(keys.getEnd());
  }

  /** Validates a range bound, which may be one byte longer than the longest key. */
  private static void bound(ByteString bound) {
    if (bound.size() > 1) {
      Limits.checkKey(bound.size() - 1);
    }
  }

  private static void position(Position position) {
    rejectUnknownFields(position);
    revision(position.getRevision());
  }

  private static void revision(long revision) {
    require(
        revision >= 1 && revision <= REVISION_MAX,
        "revisions start at 1 and end at 2^63 - 2, got " + revision);
  }

  private static void rejectUnknownFields(Message message) {
    if (!message.getUnknownFields().isEmpty()) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "the request has a field in %s that this node does not know"
              .formatted(message.getDescriptorForType().getName()));
    }
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, message);
    }
  }
}
