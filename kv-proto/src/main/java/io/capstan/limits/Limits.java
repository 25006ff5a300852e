package io.capstan.limits;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.util.Spelling;
import java.util.regex.Pattern;

/**
 * The size limits of requests, and the checks that enforce them.
 *
 * <p>The checks throw {@link CapstanException}. An oversized argument causes {@link
 * Failure#LIMIT_EXCEEDED}, with a message that names the limit and both numbers. A malformed
 * argument causes {@link Failure#INVALID_ARGUMENT}.
 */
public final class Limits {
  /** The maximum key size in bytes. The minimum is one byte. */
  public static final int KEY_BYTES_MAX = 4096;

  /** The maximum value size in bytes. */
  public static final int VALUE_BYTES_MAX = 1 << 20;

  /** The maximum number of reads or writes in a batch. */
  public static final int BATCH_OPERATIONS_MAX = 512;

  /** The maximum size in bytes of a pipeline frame, and of a batch request or response. */
  public static final int FRAME_BYTES_MAX = 4 << 20;

  /** The maximum size in bytes of a response message that clients and nodes accept. */
  public static final int ANSWER_BYTES_MAX = 8 << 20;

  /** The part of a response message that is reserved for the envelope around an outcome. */
  private static final int ANSWER_SLACK_BYTES = 64 << 10;

  /** The maximum number of rows in a scan page. */
  public static final int SCAN_ROWS_MAX = 1000;

  /** The total bytes of keys and values at which a scan page ends early. */
  public static final int SCAN_BYTES_MAX = 1 << 20;

  /** The longest time for which a snapshot can be held, which is one day. */
  public static final int SNAPSHOT_MILLIS_MAX = 86_400_000;

  /** The maximum length of a keyspace name, in characters. */
  public static final int KEYSPACE_NAME_MAX = 64;

  /** The maximum distance of a sequence number from its session's first incomplete one. */
  public static final int SESSION_WINDOW = 1024;

  /**
   * The maximum size in bytes of the previous value that a get-and-set returns. The outcome is
   * stored for deduplication, and this limit keeps it no larger than the outcome of the largest
   * batch.
   */
  public static final int OLD_VALUE_BYTES_MAX = 8 << 10;

  /** The maximum TTL of a row in milliseconds: ten years of 365 days. */
  public static final long TTL_MILLIS_MAX = 3650L * 24 * 60 * 60 * 1000;

  /** The maximum number of conflicts that a node's journal keeps per keyspace. */
  public static final int CONFLICTS_MAX = 100_000;

  /** The maximum number of rows that a transaction may compare or delete through ranges. */
  public static final int TRANSACTION_ROWS_MAX = 10_000;

  /** The maximum size of one shard's keys and values in the ranges of a transaction that writes. */
  public static final int TRANSACTION_RANGE_BYTES_MAX = 16 << 20;

  /** The maximum size of the previous values that a batch or transaction records in one shard. */
  public static final int PREVIOUS_BYTES_MAX = 16 << 20;

  /** The maximum value size in bytes in a large history write, which the etcd API uses. */
  public static final int LARGE_VALUE_BYTES_MAX = 3 << 19;

  /**
   * The maximum size of the keys that a large history write may compare or delete through ranges,
   * with 40 bytes added per key. It bounds the native memory that every replica needs for the
   * write.
   */
  public static final int LARGE_RANGE_BYTES_MAX = 64 << 20;

  /** The maximum nesting depth of transactions. */
  public static final int TRANSACTION_DEPTH_MAX = 16;

  /** The maximum number of siblings of a key. */
  public static final int SIBLINGS_MAX = 1000;

  /** The maximum number of elements of a set, or of fields of a map. */
  public static final int ELEMENTS_MAX = 10_000;

  /** The maximum stored size in bytes of one key's siblings, set, map or counter. */
  public static final int CRDT_BYTES_MAX = 4 << 20;

  private static final Pattern KEYSPACE_NAME = Pattern.compile("[a-z][a-z0-9_-]*");

  private Limits() {}

  public static void checkKey(int bytes) {
    if (bytes == 0) {
      throw invalid("the key is empty; a key has 1 to " + KEY_BYTES_MAX + " bytes");
    }
    checkAtMost("key bytes", bytes, "KEY_BYTES_MAX", KEY_BYTES_MAX);
  }

  public static void checkValue(int bytes) {
    checkAtMost("value bytes", bytes, "VALUE_BYTES_MAX", VALUE_BYTES_MAX);
  }

  /** Checks a row's TTL in milliseconds. 0 means no expiry. */
  public static void checkTtl(long millis) {
    if (millis < 0) {
      throw invalid(
          "the ttl is " + millis + " ms; it must be from 0 (no expiry) to " + TTL_MILLIS_MAX);
    }
    checkAtMost("ttl milliseconds", millis, "TTL_MILLIS_MAX", TTL_MILLIS_MAX);
  }

  /** Checks the number of rows in all ranges of a transaction that writes. */
  public static void checkRangeRows(int rows) {
    checkAtMost(
        "rows in the transaction's ranges", rows, "TRANSACTION_ROWS_MAX", TRANSACTION_ROWS_MAX);
  }

  public static void checkBatch(int operations) {
    if (operations == 0) {
      throw invalid("the batch is empty; a batch has 1 to " + BATCH_OPERATIONS_MAX + " operations");
    }
    checkAtMost("batch operations", operations, "BATCH_OPERATIONS_MAX", BATCH_OPERATIONS_MAX);
  }

  /** Checks the accumulated size of the rows of a batch get. */
  public static void checkBatchAnswer(long bytes) {
    // Transactions store this message in replicated state, so its text must not change.
    if (bytes > FRAME_BYTES_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "batch answer bytes: more than FRAME_BYTES_MAX = %d; get fewer keys at once"
              .formatted(FRAME_BYTES_MAX));
    }
  }

  /** Checks that one serialized outcome fits in a response message. */
  public static void checkAnswer(long bytes) {
    // Transactions store this message in replicated state, so its text must not change.
    long max = ANSWER_BYTES_MAX - ANSWER_SLACK_BYTES;
    if (bytes > max) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "answer bytes: more than %d; get fewer keys at once".formatted(max));
    }
  }

  /** Checks the accumulated number of rows in a transaction's ranges. */
  public static void checkTransactionRows(int rows) {
    // Transactions store this message in replicated state, so its text must not change.
    checkAtMost("rows in ranges", rows, "TRANSACTION_ROWS_MAX", TRANSACTION_ROWS_MAX);
  }

  public static void checkLargeValue(int bytes) {
    checkAtMost("value bytes", bytes, "LARGE_VALUE_BYTES_MAX", LARGE_VALUE_BYTES_MAX);
  }

  /** Checks the accumulated size of the keys in the ranges of a large history write. */
  public static void checkLargeRanges(int bytes) {
    // Transactions store this message in replicated state, so its text must not change.
    checkAtMost("key bytes in ranges", bytes, "LARGE_RANGE_BYTES_MAX", LARGE_RANGE_BYTES_MAX);
  }

  public static void checkTransactionDepth(int depth) {
    checkAtMost("nested transactions", depth, "TRANSACTION_DEPTH_MAX", TRANSACTION_DEPTH_MAX);
  }

  public static void checkFrame(int bytes) {
    checkAtMost("frame bytes", bytes, "FRAME_BYTES_MAX", FRAME_BYTES_MAX);
  }

  public static void checkScanRows(int rows) {
    if (rows < 0) {
      throw invalid("the scan asks for " + rows + " rows");
    }
    checkAtMost("scan rows", rows, "SCAN_ROWS_MAX", SCAN_ROWS_MAX);
  }

  /** Checks the capacity of a keyspace's conflict journal. 0 means no journal. */
  public static void checkConflicts(int kept) {
    checkAtMost("conflicts kept", Integer.toUnsignedLong(kept), "CONFLICTS_MAX", CONFLICTS_MAX);
  }

  /**
   * Checks a keyspace name's length, that it starts with a letter, and that it contains only
   * lowercase ASCII letters, digits, '-' and '_'.
   */
  public static void checkKeyspaceName(String name) {
    checkAtMost("keyspace name characters", name.length(), "KEYSPACE_NAME_MAX", KEYSPACE_NAME_MAX);
    if (!KEYSPACE_NAME.matcher(name).matches()) {
      throw invalid(
          "the keyspace name \""
              + Spelling.visible(name)
              + "\" must start with a-z and contain only a-z, 0-9, '-' and '_'");
    }
  }

  private static void checkAtMost(String what, long seen, String limit, long max) {
    if (seen > max) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED, what + ": " + seen + ", limit " + limit + " = " + max);
    }
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
