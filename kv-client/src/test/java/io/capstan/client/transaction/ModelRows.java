package io.capstan.client.transaction;

import com.google.protobuf.ByteString;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.BoundedIncrement;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.RangeRead;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A sorted map that executes each step of a transaction at once, in the obvious way. */
final class ModelRows {
  static final long NOW_MILLIS = 1000;

  final NavigableMap<ByteString, GetResult> rows = new TreeMap<>(KeyRanges.ORDER);

  ModelRows copy() {
    ModelRows copy = new ModelRows();
    copy.rows.putAll(rows);
    return copy;
  }

  GetResult get(ByteString key) {
    return rows.getOrDefault(key, GetResult.getDefaultInstance());
  }

  void put(ByteString key, ByteString value, long ttlMillis, boolean keepExpiry) {
    long fresh = ttlMillis == 0 ? 0 : NOW_MILLIS + ttlMillis;
    long expiry = keepExpiry && rows.containsKey(key) ? get(key).getExpiresAtMillis() : fresh;
    rows.put(
        key,
        GetResult.newBuilder().setFound(true).setValue(value).setExpiresAtMillis(expiry).build());
  }

  /** Returns false, and changes nothing, if the increment fails. */
  boolean increment(ByteString key, long delta, long min, long max, long ttlMillis) {
    try {
      long sum =
          Math.addExact(
              rows.containsKey(key) ? Long.parseLong(get(key).getValue().toStringUtf8()) : 0,
              delta);
      if (sum < min || sum > max) {
        return false;
      }
      put(key, ByteString.copyFromUtf8("" + sum), ttlMillis, true);
      return true;
    } catch (NumberFormatException | ArithmeticException e) {
      return false;
    }
  }

  List<ScanResult.Row> scan(KeyRange range, boolean reverse) {
    return (reverse ? rows.descendingKeySet() : rows.keySet())
        .stream()
            .filter(key -> KeyRanges.contains(range, key))
            .map(key ->
                ScanResult.Row.newBuilder()
                    .setKey(key)
                    .setValue(get(key).getValue())
                    .setVersion(get(key).getVersion())
                    .setExpiresAtMillis(get(key).getExpiresAtMillis())
                    .build())
            .toList();
  }

  /** Returns a page that ends after at most {@code rowsMax} rows. */
  ScanResult page(RangeRead read, int rowsMax) {
    Scan scan = read.getScan();
    List<ScanResult.Row> all =
        scan(KeyRanges.of(scan.getPrefix(), scan.getStart(), scan.getEnd()), read.getReverse());
    int size = Math.min(all.size(), Math.min(rowsMax, scan.getLimit()));
    ScanResult.Builder page = ScanResult.newBuilder().addAllRows(all.subList(0, size));
    if (size < all.size()) {
      page.setNext(all.get(read.getReverse() ? size - 1 : size).getKey());
    }
    return page.build();
  }

  boolean holds(Transact.Step step) {
    ByteString version = get(TransactSteps.key(step)).getVersion();
    RangeCheck range = step.getCheckRange();
    return switch (step.getKindCase()) {
      case CHECK -> version.equals(step.getCheck().getVersion());
      case COMPARE_AND_SET -> version.equals(step.getCompareAndSet().getVersion());
      case CHECK_RANGE ->
          scan(KeyRanges.of(range.getPrefix(), range.getStart(), range.getEnd()), false).stream()
              .map(row ->
                  RangeCheck.Row.newBuilder()
                      .setKey(row.getKey())
                      .setVersion(row.getVersion())
                      .build())
              .toList()
              .equals(range.getRowsList());
      default -> true;
    };
  }

  /** Applies a step's write, if any. Returns false if it is an increment that fails. */
  boolean apply(Transact.Step step) {
    ByteString key = TransactSteps.key(step);
    CompareAndSet cas = step.getCompareAndSet();
    BoundedIncrement add = step.getBoundedIncrement();
    if (step.hasDelete() || cas.getDelete()) {
      rows.remove(key);
    } else if (step.hasPut()) {
      put(
          key,
          step.getPut().getValue(),
          step.getPut().getTtlMillis(),
          step.getPut().getKeepExpiry());
    } else if (cas.hasValue()) {
      put(key, cas.getValue(), cas.getTtlMillis(), cas.getKeepExpiry());
    }
    return !step.hasBoundedIncrement()
        || increment(
            key,
            add.getIncrement().getDelta(),
            add.hasMin() ? add.getMin() : Long.MIN_VALUE,
            add.hasMax() ? add.getMax() : Long.MAX_VALUE,
            add.getIncrement().getTtlMillis());
  }
}
