package io.capstan.client.transaction;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.v1.GetResult;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/** The read set and write set of one attempt of a transaction. Does no I/O. Not thread-safe. */
final class TransactionBuffer {
  private final ReadSet reads = new ReadSet();
  private final Map<TransactionKey, BufferedWrite> writes = new LinkedHashMap<>();
  private final Set<TransactionKey> used = new HashSet<>();
  private final long startMillis;
  private int writtenBytes;

  /** Creates a buffer that estimates the expiry of its own writes from {@code startMillis}. */
  TransactionBuffer(long startMillis) {
    this.startMillis = startMillis;
  }

  ReadSet reads() {
    return reads;
  }

  /** Returns the key's writes so far, which may be none. */
  BufferedWrite writeOf(TransactionKey key) {
    BufferedWrite write = writes.get(key);
    return write == null ? BufferedWrite.none(key) : write;
  }

  /** Returns the distinct keys that must be fetched before the rows can be read. */
  List<TransactionKey> missing(List<BufferedWrite> rows, boolean withExpiry) {
    requireRoomFor(rows);
    return rows.stream()
        .filter(row -> row.readsStored(withExpiry) && !reads.isKnown(row.key()))
        .map(BufferedWrite::key)
        .distinct()
        .toList();
  }

  /** Returns rows that are not {@link #missing}, as the given writes leave them. */
  List<GetResult> read(List<BufferedWrite> rows, boolean withExpiry) {
    requireRoomFor(rows);
    List<GetResult> results = new ArrayList<>(rows.size());
    for (BufferedWrite row : rows) {
      used.add(row.key());
      GetResult stored =
          row.readsStored(withExpiry) ? reads.use(row.key()) : GetResult.getDefaultInstance();
      results.add(row.over(stored, startMillis));
    }
    return results;
  }

  /** Starts a scan that sees the writes so far. */
  TransactionScan scan(RangeQuery query) {
    return new TransactionScan(query, reads, writes.values(), startMillis);
  }

  void write(TransactionKey key, UnaryOperator<BufferedWrite> change) {
    BufferedWrite before = writeOf(key);
    BufferedWrite after = change.apply(before);
    requireRoomFor(List.of(after));
    int bytes = writtenBytes - before.bytes() + after.bytes();
    checkAtMost(bytes, "bytes", Limits.FRAME_BYTES_MAX);
    writtenBytes = bytes;
    writes.put(key, after);
    used.add(key);
  }

  LockSet lockSet() {
    return new LockSet(
        new LinkedHashMap<>(reads.usedRows()), reads.usedRanges(), List.copyOf(writes.keySet()));
  }

  boolean hasWrites() {
    return !writes.isEmpty();
  }

  /** Returns the keys that must be fetched before {@link #commitSteps}. */
  List<TransactionKey> missingForCommit() {
    return writes.values().stream()
        .filter(write -> write.blindStep() == null && !reads.isKnown(write.key()))
        .map(BufferedWrite::key)
        .toList();
  }

  /**
   * Returns the steps that validate the reads and apply the writes.
   *
   * @throws CapstanException if an increment fails on the rows as they were read
   */
  List<Transact.Step> commitSteps() {
    List<Transact.Step> steps = new ArrayList<>();
    writes.forEach((key, write) -> {
      Transact.Step blind = reads.usedRows().containsKey(key) ? null : write.blindStep();
      steps.add(blind != null ? blind : write.conditionalStep(reads.use(key)));
    });
    for (Transact.Step check : reads.checks()) {
      if (check.hasCheckRange() || !writes.containsKey(TransactionKey.of(check))) {
        steps.add(check);
      }
    }
    return steps;
  }

  private void requireRoomFor(List<BufferedWrite> rows) {
    long added =
        rows.stream().map(BufferedWrite::key).filter(key -> !used.contains(key)).distinct().count();
    checkAtMost(used.size() + added, "keys", Limits.BATCH_OPERATIONS_MAX);
  }

  static void checkAtMost(long found, String unit, int limit) {
    if (found > limit) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "the transaction has %d %s, and the limit is %d; divide it into smaller ones"
              .formatted(found, unit, limit));
    }
  }
}
