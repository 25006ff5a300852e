package io.capstan.client.transaction;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Check;
import io.capstan.v1.GetResult;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stored rows that one attempt of a transaction has fetched, and those of them that it has used
 * and must validate. The first response that covers a key fixes its state, so gets and scans are
 * repeatable and agree with each other. Does no I/O. Not thread-safe.
 *
 * <p>Each response comes with a snapshot number. Rows with the same number were all current at one
 * instant.
 */
final class ReadSet {
  /** The snapshot number of a row that may have been stale when it was read. */
  static final int UNCONFIRMED = -1;

  private static final int SCANNED_BYTES_MAX = 64 << 20;

  private record Fetched(GetResult row, int snapshot) {}

  /** A range in which every key that is not cached is absent. */
  private record Page(TransactionRange range, int snapshot) {}

  private final Map<String, NavigableMap<ByteString, Fetched>> cache = new HashMap<>();
  private final List<Page> pages = new ArrayList<>();
  private final Map<TransactionKey, GetResult> keys = new LinkedHashMap<>();
  private final Set<Integer> snapshots = new HashSet<>();
  private List<TransactionRange> ranges = List.of();
  private long scannedBytes;

  void add(TransactionKey key, GetResult row, int snapshot) {
    if (!isKnown(key)) {
      cacheOf(key.keyspace()).put(key.bytes(), new Fetched(row, snapshot));
    }
  }

  /** Caches the first page of a scan of {@code range}. */
  void addPage(TransactionRange range, boolean reverse, ScanResult page, int snapshot) {
    TransactionBuffer.checkAtMost(
        scannedBytes + page.getSerializedSize(), "scanned bytes", SCANNED_BYTES_MAX);
    scannedBytes += page.getSerializedSize();
    for (ScanResult.Row row : page.getRowsList()) {
      GetResult found =
          GetResult.newBuilder()
              .setFound(true)
              .setValue(row.getValue())
              .setVersion(row.getVersion())
              .setExpiresAtMillis(row.getExpiresAtMillis())
              .build();
      add(new TransactionKey(range.keyspace(), row.getKey()), found, snapshot);
    }
    pages.add(new Page(reverse ? range.from(page.getNext()) : range.to(page.getNext()), snapshot));
  }

  boolean isKnown(TransactionKey key) {
    return find(key) != null;
  }

  private @Nullable Fetched find(TransactionKey key) {
    Fetched cached = cacheOf(key.keyspace()).get(key.bytes());
    for (int i = 0; cached == null && i < pages.size(); i++) {
      if (pages.get(i).range.contains(key)) {
        cached = new Fetched(GetResult.getDefaultInstance(), pages.get(i).snapshot);
      }
    }
    return cached;
  }

  /** Returns a known row, without using it. */
  GetResult peek(TransactionKey key) {
    return Objects.requireNonNull(find(key)).row;
  }

  /** Returns a known row, which must then be validated. */
  GetResult use(TransactionKey key) {
    Fetched fetched = Objects.requireNonNull(find(key));
    keys.put(key, fetched.row);
    snapshots.add(fetched.snapshot);
    return fetched.row;
  }

  /** Marks a known range for validation. */
  void use(TransactionRange range) {
    List<TransactionRange> merged = new ArrayList<>();
    TransactionRange widest = range;
    for (TransactionRange other : ranges) {
      TransactionRange union = widest.union(other);
      if (union == null) {
        merged.add(other);
      } else {
        widest = union;
      }
    }
    merged.add(widest);
    TransactionBuffer.checkAtMost(
        merged.stream().mapToLong(part -> found(part).count()).sum(),
        "rows in its ranges",
        Limits.TRANSACTION_ROWS_MAX);
    ranges = merged;
    cached(range).values().forEach(row -> snapshots.add(row.snapshot));
    pages.stream()
        .filter(page -> overlap(range, page) != null)
        .forEach(page -> snapshots.add(page.snapshot));
  }

  /** Returns a known part with which a scan of {@code range} begins, or null if there is none. */
  @Nullable TransactionRange knownHead(TransactionRange range, boolean reverse) {
    for (Page page : pages) {
      TransactionRange part = overlap(range, page);
      if (part != null
          && (reverse ? part.end().equals(range.end()) : part.start().equals(range.start()))) {
        return part;
      }
    }
    return null;
  }

  private static @Nullable TransactionRange overlap(TransactionRange range, Page page) {
    TransactionRange part = range.from(page.range.start()).to(page.range.end());
    return part.isEmpty() || !range.keyspace().equals(page.range.keyspace()) ? null : part;
  }

  /** Returns the keys and versions of the rows in a known range, in ascending order. */
  Stream<RangeCheck.Row> found(TransactionRange range) {
    return cached(range).entrySet().stream()
        .filter(entry -> entry.getValue().row.getFound())
        .map(entry ->
            RangeCheck.Row.newBuilder()
                .setKey(entry.getKey())
                .setVersion(entry.getValue().row.getVersion())
                .build());
  }

  private NavigableMap<ByteString, Fetched> cached(TransactionRange range) {
    return range.select(cacheOf(range.keyspace()));
  }

  private NavigableMap<ByteString, Fetched> cacheOf(String keyspace) {
    return cache.computeIfAbsent(keyspace, name -> new TreeMap<>(KeyRanges.ORDER));
  }

  /** Returns the rows that were used by key. */
  Map<TransactionKey, GetResult> usedRows() {
    return Collections.unmodifiableMap(keys);
  }

  List<TransactionRange> usedRanges() {
    return ranges;
  }

  /** Returns true if everything that was used is consistent without validation. */
  boolean isOneSnapshot() {
    return snapshots.size() <= 1 && !snapshots.contains(UNCONFIRMED);
  }

  /** Returns the steps that validate everything that was used. */
  List<Transact.Step> checks() {
    List<Transact.Step> steps = new ArrayList<>();
    keys.forEach((key, row) -> steps.add(check(key, row)));
    ranges.forEach(range -> steps.add(range.check(found(range).toList())));
    return steps;
  }

  private static Transact.Step check(TransactionKey key, GetResult row) {
    Check.Builder check = Check.newBuilder().setKey(key.bytes());
    return key.newStep()
        .setCheck(row.getFound() ? check.setVersion(row.getVersion()) : check.setAbsent(true))
        .build();
  }
}
