package io.capstan.protocol;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.BatchKeys;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Operation;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.Scan;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The properties of each operation, from which clients and nodes derive roles, limits, admission,
 * routing and retries. {@link #describe} has one row per kind of operation, and the methods from
 * {@link #onlyKey} on read the properties that depend on an operation's fields.
 *
 * <p>No switch here has a {@code default}, so a new operation does not compile until it has all its
 * traits. See "Adding an operation" in docs/internals/code-map.md. The methods do not allocate for
 * a get or a put, unless they return a list.
 */
public record OperationTraits(Effect effect, Keyspaces keyspaces, Rows rows) {
  /** The state that an operation may change. */
  public enum Effect {
    READS,
    WRITES,
    /** The operation writes if one of its steps does, and otherwise reads. */
    DEPENDS_ON_STEPS,
    /** The operation goes through a shard's log, but changes only a session. */
    CHANGES_SESSION,
    /** The operation is missing, or comes from a later release. */
    UNKNOWN
  }

  /** The keyspaces that accept an operation. */
  public enum Keyspaces {
    ANY,
    STRONG,
    /** STRONG keyspaces with history. A read of a change feed needs the feed instead. */
    WITH_HISTORY,
    /** The operation is not addressed to a keyspace. */
    NONE
  }

  /** The way in which an operation names its rows. */
  public enum Rows {
    /** One row, whose key is {@link OperationTraits#onlyKey}. */
    ONE,
    /** Several rows of one keyspace, whose keys are {@link OperationTraits#keys}. */
    BATCH,
    /** The rows in {@link OperationTraits#range}. */
    RANGE,
    /** The rows that an index finds, whose keys can be anywhere in the keyspace. */
    INDEXED,
    /** The rows of {@link TransactSteps}, each in a keyspace with its own roles and limits. */
    STEPS,
    /** Rows, leases or changes of a shard that the operation names. See {@link HistorySteps}. */
    IN_SHARD,
    NONE
  }

  private static final Map<KindCase, OperationTraits> BY_KIND = new EnumMap<>(KindCase.class);

  static {
    for (KindCase kind : KindCase.values()) {
      BY_KIND.put(kind, describe(kind));
    }
  }

  private static OperationTraits describe(KindCase kind) {
    return switch (kind) {
      case GET -> row(Effect.READS, Keyspaces.ANY, Rows.ONE);
      case BATCH_GET -> row(Effect.READS, Keyspaces.ANY, Rows.BATCH);
      case SCAN, REVERSE_SCAN -> row(Effect.READS, Keyspaces.ANY, Rows.RANGE);
      case QUERY -> row(Effect.READS, Keyspaces.STRONG, Rows.INDEXED);
      case PUT, DELETE -> row(Effect.WRITES, Keyspaces.ANY, Rows.ONE);
      case COMPARE_AND_SET, GET_AND_SET -> row(Effect.WRITES, Keyspaces.STRONG, Rows.ONE);
      case INCREMENT, TOUCH -> row(Effect.WRITES, Keyspaces.STRONG, Rows.ONE);
      case BATCH_WRITE -> row(Effect.WRITES, Keyspaces.STRONG, Rows.BATCH);
      case DELETE_RANGE -> row(Effect.WRITES, Keyspaces.STRONG, Rows.RANGE);
      case TRANSACT -> row(Effect.DEPENDS_ON_STEPS, Keyspaces.STRONG, Rows.STEPS);
      case HISTORY_READ, READ_CHANGES -> row(Effect.READS, Keyspaces.WITH_HISTORY, Rows.IN_SHARD);
      case HISTORY_WRITE -> row(Effect.WRITES, Keyspaces.WITH_HISTORY, Rows.IN_SHARD);
      case OPEN_SESSION, FIND_OUTCOME -> row(Effect.CHANGES_SESSION, Keyspaces.NONE, Rows.NONE);
      case KIND_NOT_SET -> row(Effect.UNKNOWN, Keyspaces.NONE, Rows.NONE);
    };
  }

  private static OperationTraits row(Effect effect, Keyspaces keyspaces, Rows rows) {
    return new OperationTraits(effect, keyspaces, rows);
  }

  public static OperationTraits of(Operation operation) {
    return requireNonNull(BY_KIND.get(operation.getKindCase()));
  }

  /** Returns true if the operation may modify rows, and so needs an identity for safe retries. */
  public static boolean isWrite(Operation operation) {
    return switch (of(operation).effect) {
      case WRITES -> true;
      case DEPENDS_ON_STEPS -> TransactSteps.anyWrites(operation.getTransact());
      case READS, CHANGES_SESSION, UNKNOWN -> false;
    };
  }

  /** Returns true if the operation is known to modify neither rows nor sessions. */
  public static boolean isRead(Operation operation) {
    return switch (of(operation).effect) {
      case READS -> true;
      case DEPENDS_ON_STEPS -> !TransactSteps.anyWrites(operation.getTransact());
      case WRITES, CHANGES_SESSION, UNKNOWN -> false;
    };
  }

  /**
   * Returns true if the operation may modify rows or sessions. In a STRONG keyspace, it then goes
   * through the leader's log.
   *
   * @throws CapstanException OPERATION_UNSUPPORTED if the operation is unknown
   */
  public static boolean mutates(Operation operation) {
    if (of(operation).effect == Effect.UNKNOWN) {
      throw unsupported();
    }
    return !isRead(operation);
  }

  /** Returns true for operations on a session, which belongs to a shard and not to a keyspace. */
  public static boolean isOnSession(Operation operation) {
    return of(operation).effect == Effect.CHANGES_SESSION;
  }

  /** Returns the key of a single-row operation, or null for any other operation. */
  public static @Nullable ByteString onlyKey(Operation operation) {
    return switch (operation.getKindCase()) {
      case GET -> operation.getGet().getKey();
      case PUT -> operation.getPut().getKey();
      case DELETE -> operation.getDelete().getKey();
      case COMPARE_AND_SET -> operation.getCompareAndSet().getKey();
      case INCREMENT -> operation.getIncrement().getKey();
      case TOUCH -> operation.getTouch().getKey();
      case GET_AND_SET -> operation.getGetAndSet().getKey();
      case BATCH_GET, BATCH_WRITE, TRANSACT, SCAN, REVERSE_SCAN, QUERY, DELETE_RANGE -> null;
      case HISTORY_READ, HISTORY_WRITE, READ_CHANGES -> null;
      case OPEN_SESSION, FIND_OUTCOME, KIND_NOT_SET -> null;
    };
  }

  /**
   * Returns the keys of a single-row operation or a batch, or the key that routes a transaction.
   * Throws for other operations, because an empty list would pass every check of the keys.
   */
  public static List<ByteString> keys(Operation operation) {
    return switch (operation.getKindCase()) {
      case GET, PUT, DELETE, COMPARE_AND_SET, INCREMENT, TOUCH, GET_AND_SET ->
          List.of(requireNonNull(onlyKey(operation)));
      case BATCH_GET -> operation.getBatchGet().getKeysList();
      case BATCH_WRITE -> BatchKeys.of(operation.getBatchWrite());
      case TRANSACT -> List.of(TransactSteps.key(operation.getTransact().getSteps(0)));
      case SCAN, REVERSE_SCAN, QUERY, DELETE_RANGE -> throw unsupported();
      case HISTORY_READ, HISTORY_WRITE, READ_CHANGES -> throw unsupported();
      case OPEN_SESSION, FIND_OUTCOME, KIND_NOT_SET -> throw unsupported();
    };
  }

  /** Returns the range of a scan or range deletion, and throws for other operations. */
  public static KeyRange range(Operation operation) {
    return switch (operation.getKindCase()) {
      case SCAN -> range(operation.getScan());
      case REVERSE_SCAN -> range(operation.getReverseScan());
      case DELETE_RANGE -> range(operation.getDeleteRange());
      case GET, PUT, DELETE, COMPARE_AND_SET, INCREMENT, TOUCH, GET_AND_SET -> throw unsupported();
      case BATCH_GET, BATCH_WRITE, TRANSACT, QUERY -> throw unsupported();
      case HISTORY_READ, HISTORY_WRITE, READ_CHANGES -> throw unsupported();
      case OPEN_SESSION, FIND_OUTCOME, KIND_NOT_SET -> throw unsupported();
    };
  }

  private static KeyRange range(Scan scan) {
    return KeyRanges.of(scan.getPrefix(), scan.getStart(), scan.getEnd());
  }

  private static KeyRange range(DeleteRange range) {
    return KeyRanges.of(range.getPrefix(), range.getStart(), range.getEnd());
  }

  /** Returns true if the operation can add data, and so is refused while the disk is full. */
  public static boolean grows(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT, INCREMENT -> true;
      case COMPARE_AND_SET -> !operation.getCompareAndSet().hasDelete();
      case GET_AND_SET -> !operation.getGetAndSet().hasDelete();
      case BATCH_WRITE ->
          operation.getBatchWrite().getWritesList().stream().anyMatch(OperationTraits::grows);
      case TRANSACT ->
          operation.getTransact().getStepsList().stream().anyMatch(TransactSteps::grows);
      case HISTORY_WRITE -> grows(operation.getHistoryWrite());
      case DELETE, DELETE_RANGE, TOUCH -> false;
      case GET, BATCH_GET, SCAN, REVERSE_SCAN, QUERY, HISTORY_READ, READ_CHANGES -> false;
      case OPEN_SESSION, FIND_OUTCOME, KIND_NOT_SET -> false;
    };
  }

  private static boolean grows(BatchWrite.Write write) {
    return switch (write.getKindCase()) {
      case PUT, INCREMENT, KIND_NOT_SET -> true;
      case COMPARE_AND_SET -> !write.getCompareAndSet().hasDelete();
      case DELETE -> false;
    };
  }

  private static boolean grows(HistoryWrite write) {
    return switch (write.getKindCase()) {
      case GRANT -> true;
      case TRANSACTION -> !HistorySteps.puts(write).isEmpty();
      case KEEP_ALIVE, REVOKE, COMPACT, KIND_NOT_SET -> false;
    };
  }

  /** Returns the size in bytes of the largest value that counts against {@code max_value_bytes}. */
  public static int longestValue(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> operation.getPut().getValue().size();
      case COMPARE_AND_SET -> operation.getCompareAndSet().getValue().size();
      case GET_AND_SET -> operation.getGetAndSet().getValue().size();
      case BATCH_WRITE -> longest(operation.getBatchWrite().getWritesList(), OperationTraits::size);
      case HISTORY_WRITE ->
          longest(HistorySteps.puts(operation.getHistoryWrite()), put -> put.getValue().size());
      // Each step is checked as an operation of its own, against the limit of its keyspace.
      case TRANSACT -> 0;
      case DELETE, DELETE_RANGE, INCREMENT, TOUCH -> 0;
      case GET, BATCH_GET, SCAN, REVERSE_SCAN, QUERY, HISTORY_READ, READ_CHANGES -> 0;
      case OPEN_SESSION, FIND_OUTCOME, KIND_NOT_SET -> 0;
    };
  }

  private static <T> int longest(List<T> writes, ToIntFunction<T> size) {
    return writes.stream().mapToInt(size).max().orElse(0);
  }

  private static int size(BatchWrite.Write write) {
    return switch (write.getKindCase()) {
      case PUT -> write.getPut().getValue().size();
      case COMPARE_AND_SET -> write.getCompareAndSet().getValue().size();
      case DELETE, INCREMENT, KIND_NOT_SET -> 0;
    };
  }

  /** Returns true if a write of the operation sets {@code keep_expiry}. */
  public static boolean keepsExpiry(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> operation.getPut().getKeepExpiry();
      case COMPARE_AND_SET -> operation.getCompareAndSet().getKeepExpiry();
      case BATCH_WRITE ->
          operation.getBatchWrite().getWritesList().stream().anyMatch(OperationTraits::keepsExpiry);
      case TRANSACT ->
          operation.getTransact().getStepsList().stream().anyMatch(TransactSteps::keepsExpiry);
      case DELETE, DELETE_RANGE, INCREMENT, TOUCH, GET_AND_SET, HISTORY_WRITE -> false;
      case GET, BATCH_GET, SCAN, REVERSE_SCAN, QUERY, HISTORY_READ, READ_CHANGES -> false;
      case OPEN_SESSION, FIND_OUTCOME, KIND_NOT_SET -> false;
    };
  }

  private static boolean keepsExpiry(BatchWrite.Write write) {
    return switch (write.getKindCase()) {
      case PUT -> write.getPut().getKeepExpiry();
      case COMPARE_AND_SET -> write.getCompareAndSet().getKeepExpiry();
      case DELETE, INCREMENT, KIND_NOT_SET -> false;
    };
  }

  /**
   * Returns true if a follower can serve the operation as a STRONG read, provided that its rows are
   * in one shard (protocols/reads.md R31).
   */
  public static boolean allowsFollowerRead(Operation operation) {
    return switch (operation.getKindCase()) {
      case GET -> !operation.getGet().getAwaitWriters();
      case BATCH_GET, SCAN, REVERSE_SCAN, QUERY -> true;
      // Reads of leases need the leader's clock.
      case HISTORY_READ ->
          operation.getHistoryRead().hasRange() || operation.getHistoryRead().hasTransaction();
      // Transactions and polls need the leader's lock queue.
      case TRANSACT, READ_CHANGES -> false;
      case PUT, DELETE, COMPARE_AND_SET, INCREMENT, TOUCH, GET_AND_SET -> false;
      case BATCH_WRITE, DELETE_RANGE, HISTORY_WRITE -> false;
      case OPEN_SESSION, FIND_OUTCOME, KIND_NOT_SET -> false;
    };
  }

  private static CapstanException unsupported() {
    return CapstanException.of(
        Failure.OPERATION_UNSUPPORTED, "this node does not support the operation");
  }
}
