package io.capstan.client.session;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The rows of a session's transactions whose outcome is unknown. The session has no floors for such
 * a transaction, so only STRONG reads are certain to see all of it or none
 * (protocols/transactions.md R23).
 *
 * <p>Rows are counted by hash bucket, which bounds the memory if outcomes are never resolved.
 * Thread-safe.
 */
public final class InDoubtRows {
  private static final int BUCKETS = 4096;

  private final Map<Bucket, Integer> transactions = new ConcurrentHashMap<>();

  /** A set of rows in one keyspace. */
  public record Bucket(String keyspace, int number) {
    public static Bucket of(String keyspace, ByteString key) {
      return new Bucket(keyspace, Math.floorMod(key.hashCode(), BUCKETS));
    }

    /** Returns the bucket that stands for any row of the keyspace. */
    public static Bucket anyOf(String keyspace) {
      return new Bucket(keyspace, BUCKETS);
    }
  }

  /** Adds a transaction's rows, and returns the action that removes them, which may run once. */
  public Runnable add(Set<Bucket> rows) {
    rows.forEach(bucket -> transactions.merge(bucket, 1, Integer::sum));
    return () ->
        rows.forEach(bucket ->
            transactions.computeIfPresent(bucket, (same, count) -> count == 1 ? null : count - 1));
  }

  public boolean isEmpty() {
    return transactions.isEmpty();
  }

  public boolean contains(Bucket bucket) {
    return transactions.containsKey(bucket);
  }
}
