package io.capstan.protocol;

import com.google.protobuf.ByteString;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Transact;

/**
 * The row that each step of a transaction names, and whether the step writes it. Routing, roles,
 * deduplication and sessions all rely on these definitions.
 */
public final class TransactSteps {
  private TransactSteps() {}

  public static String keyspace(OperationHeader header, Transact.Step step) {
    return step.getKeyspace().isEmpty() ? header.getKeyspace() : step.getKeyspace();
  }

  /**
   * Returns the step's key, its range's prefix or a key with its query's tag. Empty for a step of
   * an unknown kind.
   */
  public static ByteString key(Transact.Step step) {
    return switch (step.getKindCase()) {
      case PUT -> step.getPut().getKey();
      case DELETE -> step.getDelete().getKey();
      case COMPARE_AND_SET -> step.getCompareAndSet().getKey();
      case INCREMENT -> step.getIncrement().getKey();
      case CHECK -> step.getCheck().getKey();
      case GET -> step.getGet().getKey();
      case SCAN -> step.getScan().getScan().getPrefix();
      case QUERY -> routingKey(step.getQuery());
      case CHECK_RANGE -> step.getCheckRange().getPrefix();
      case BOUNDED_INCREMENT -> step.getBoundedIncrement().getIncrement().getKey();
      case KIND_NOT_SET -> ByteString.EMPTY;
    };
  }

  /** Returns a key in the slice of a query's tag, or an empty key if it has no tag. */
  public static ByteString routingKey(IndexQuery query) {
    return query.hasTag()
        ? ByteString.copyFromUtf8("{").concat(query.getTag()).concat(ByteString.copyFromUtf8("}"))
        : ByteString.EMPTY;
  }

  /** Returns true if the step may change its row, which is assumed of an unknown kind. */
  public static boolean writes(Transact.Step step) {
    return switch (step.getKindCase()) {
      case PUT, DELETE, COMPARE_AND_SET, INCREMENT, BOUNDED_INCREMENT, KIND_NOT_SET -> true;
      case CHECK, GET, SCAN, QUERY, CHECK_RANGE -> false;
    };
  }

  /** Returns true if the step can add data. */
  static boolean grows(Transact.Step step) {
    return switch (step.getKindCase()) {
      case PUT, INCREMENT, BOUNDED_INCREMENT -> true;
      case COMPARE_AND_SET -> step.getCompareAndSet().hasValue();
      case DELETE, CHECK, GET, SCAN, QUERY, CHECK_RANGE, KIND_NOT_SET -> false;
    };
  }

  static boolean keepsExpiry(Transact.Step step) {
    return switch (step.getKindCase()) {
      case PUT -> step.getPut().getKeepExpiry();
      case COMPARE_AND_SET -> step.getCompareAndSet().getKeepExpiry();
      case DELETE,
          INCREMENT,
          BOUNDED_INCREMENT,
          CHECK,
          GET,
          SCAN,
          QUERY,
          CHECK_RANGE,
          KIND_NOT_SET ->
          false;
    };
  }

  public static boolean isRange(Transact.Step step) {
    return readsPage(step) || step.hasCheckRange();
  }

  /** Returns true for a scan or a query. */
  public static boolean readsPage(Transact.Step step) {
    return step.hasScan() || step.hasQuery();
  }

  /** Returns true if the transaction holds, reads or releases a held snapshot. */
  public static boolean usesHeldSnapshot(Transact transaction) {
    return transaction.getHoldMillis() != 0
        || !transaction.getSnapshot().isEmpty()
        || transaction.getRelease()
        || transaction.getConfirm();
  }

  public static boolean anyWrites(Transact transaction) {
    return transaction.getStepsList().stream().anyMatch(TransactSteps::writes);
  }
}
