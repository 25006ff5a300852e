package io.capstan.client.transaction;

import static io.capstan.ring.KeyRanges.ORDER;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.KeyRange;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.RangeRead;
import io.capstan.v1.Scan;
import io.capstan.v1.Transact;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * A range of keys that a transaction reads.
 *
 * @param prefix a prefix of all keys between the bounds, which routes requests
 * @param start the inclusive lower bound
 * @param end the exclusive upper bound, or empty for none
 */
public record TransactionRange(
    String keyspace, ByteString prefix, ByteString start, ByteString end) {
  /** Returns the range of {@code keys}, all of which start with {@code prefix}. */
  public static TransactionRange of(String keyspace, ByteString prefix, KeyRange keys) {
    ByteString shared = commonPrefix(keys.getStart(), keys.getEnd());
    return new TransactionRange(
        keyspace, shared.size() > prefix.size() ? shared : prefix, keys.getStart(), keys.getEnd());
  }

  private static ByteString commonPrefix(ByteString a, ByteString b) {
    int mismatch = Arrays.mismatch(a.toByteArray(), b.toByteArray());
    return mismatch < 0 ? a : a.substring(0, mismatch);
  }

  boolean isEmpty() {
    return !endsAfter(start);
  }

  boolean contains(TransactionKey key) {
    return keyspace.equals(key.keyspace())
        && ORDER.compare(start, key.bytes()) <= 0
        && endsAfter(key.bytes());
  }

  private boolean endsAfter(ByteString key) {
    return end.isEmpty() || ORDER.compare(key, end) < 0;
  }

  /** Returns the part at or above a bound. */
  TransactionRange from(ByteString bound) {
    return ORDER.compare(bound, start) > 0
        ? new TransactionRange(keyspace, prefix, bound, end)
        : this;
  }

  /** Returns the part below a bound, or all of this range if the bound is empty. */
  TransactionRange to(ByteString bound) {
    return !bound.isEmpty() && endsAfter(bound)
        ? new TransactionRange(keyspace, prefix, start, bound)
        : this;
  }

  /** Returns the part that a scan has covered when it has returned {@code key}. */
  TransactionRange through(ByteString key, boolean reverse) {
    return reverse ? from(key) : to(KeyRanges.successor(key));
  }

  /** Returns the union, or null if the ranges neither overlap nor touch. */
  @Nullable TransactionRange union(TransactionRange other) {
    if (ORDER.compare(start, other.start) > 0) {
      return other.union(this);
    }
    boolean touches = endsAfter(other.start) || end.equals(other.start);
    if (!touches || !keyspace.equals(other.keyspace)) {
      return null;
    }
    return end.isEmpty() || !other.endsAfter(end)
        ? this
        : new TransactionRange(keyspace, commonPrefix(prefix, other.prefix), start, other.end);
  }

  /** Returns a view of the rows in this range, which must not be empty. */
  <V> NavigableMap<ByteString, V> select(NavigableMap<ByteString, V> rows) {
    return end.isEmpty() ? rows.tailMap(start, true) : rows.subMap(start, true, end, false);
  }

  Transact.Step scan(int limit, boolean reverse) {
    Scan.Builder scan =
        Scan.newBuilder().setPrefix(prefix).setStart(start).setEnd(end).setLimit(limit);
    return Transact.Step.newBuilder()
        .setKeyspace(keyspace)
        .setScan(RangeRead.newBuilder().setScan(scan).setReverse(reverse))
        .build();
  }

  Transact.Step check(List<RangeCheck.Row> rows) {
    return Transact.Step.newBuilder()
        .setKeyspace(keyspace)
        .setCheckRange(
            RangeCheck.newBuilder().setPrefix(prefix).setStart(start).setEnd(end).addAllRows(rows))
        .build();
  }
}
