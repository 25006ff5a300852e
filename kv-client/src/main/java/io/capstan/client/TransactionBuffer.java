package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.v1.Check;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.GetResult;
import io.capstan.v1.Put;
import io.capstan.v1.Transact;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** The read set and write set of one attempt of a transaction. Does no I/O. Not thread-safe. */
final class TransactionBuffer {
  /** A row, and the number of the snapshot that it came from. */
  private record Fetched(GetResult row, int snapshot) {}

  /** Includes prefetched rows, which join the read set only when they are used. */
  private final Map<TransactionKey, Fetched> cache = new HashMap<>();

  private final Map<TransactionKey, Fetched> reads = new LinkedHashMap<>();
  private final Map<TransactionKey, Transact.Step> writes = new LinkedHashMap<>();
  private final Set<TransactionKey> used = new HashSet<>();
  private int snapshots;
  private boolean hasUnconfirmed;
  private int writtenBytes;

  /** Returns the distinct keys that must be fetched before they can be read. */
  List<TransactionKey> missing(List<TransactionKey> keys) {
    requireRoomFor(keys);
    return keys.stream()
        .filter(key -> !writes.containsKey(key) && !cache.containsKey(key))
        .distinct()
        .toList();
  }

  /** Caches rows that were all current at one point in time. */
  void addSnapshot(Map<TransactionKey, GetResult> rows) {
    snapshots++;
    rows.forEach((key, row) -> cache.put(key, new Fetched(row, snapshots)));
  }

  /** Caches a row that may have been stale when it was read. */
  void addUnconfirmed(TransactionKey key, GetResult row) {
    addSnapshot(Map.of(key, row));
    hasUnconfirmed = true;
  }

  /** Returns the value of a key that is not {@link #missing}. */
  Optional<ByteString> read(TransactionKey key) {
    Transact.Step write = writes.get(key);
    if (write != null) {
      return write.hasPut() ? Optional.of(write.getPut().getValue()) : Optional.empty();
    }
    Fetched fetched = Objects.requireNonNull(cache.get(key));
    reads.put(key, fetched);
    used.add(key);
    return fetched.row.getFound() ? Optional.of(fetched.row.getValue()) : Optional.empty();
  }

  /** Buffers a put or delete, which replaces any earlier write of the key. */
  void write(TransactionKey key, Transact.Step write) {
    requireRoomFor(List.of(key));
    int replaced = writes.getOrDefault(key, Transact.Step.getDefaultInstance()).getSerializedSize();
    int bytes = writtenBytes - replaced + write.getSerializedSize();
    checkBytes(bytes);
    writtenBytes = bytes;
    writes.put(key, write);
    used.add(key);
  }

  /** Returns the combined effect of the key's buffered write and a put that keeps the expiry. */
  Put afterOwnWrite(TransactionKey key, Put keeping) {
    Transact.Step earlier = writes.get(key);
    if (earlier == null) {
      return keeping;
    }
    return earlier.hasPut()
        ? earlier.getPut().toBuilder().setValue(keeping.getValue()).build()
        : keeping.toBuilder().clearKeepExpiry().build();
  }

  List<TransactionKey> readSet() {
    return List.copyOf(reads.keySet());
  }

  boolean hasWrites() {
    return !writes.isEmpty();
  }

  /** Returns true if the reads are consistent without validation. */
  boolean readsOneSnapshot() {
    return !hasUnconfirmed
        && reads.values().stream().mapToInt(Fetched::snapshot).distinct().count() <= 1;
  }

  /** Returns the steps that validate the reads. */
  Map<TransactionKey, Transact.Step> checks() {
    Map<TransactionKey, Transact.Step> steps = new LinkedHashMap<>();
    reads.forEach((key, read) -> steps.put(key, check(key, read.row)));
    return steps;
  }

  /** Returns the steps that validate the reads and apply the writes. */
  Map<TransactionKey, Transact.Step> checksAndWrites() {
    Map<TransactionKey, Transact.Step> steps = checks();
    writes.forEach((key, write) -> steps.merge(key, write, TransactionBuffer::conditional));
    return steps;
  }

  private static Transact.Step check(TransactionKey key, GetResult row) {
    Check.Builder check = Check.newBuilder().setKey(key.bytes());
    return key.newStep()
        .setCheck(row.getFound() ? check.setVersion(row.getVersion()) : check.setAbsent(true))
        .build();
  }

  private static Transact.Step conditional(Transact.Step read, Transact.Step write) {
    Check check = read.getCheck();
    CompareAndSet.Builder cas = CompareAndSet.newBuilder().setKey(check.getKey());
    if (check.hasVersion()) {
      cas.setVersion(check.getVersion());
    } else {
      cas.setAbsent(true);
    }
    if (write.hasPut()) {
      cas.setValue(write.getPut().getValue())
          .setTtlMillis(write.getPut().getTtlMillis())
          .setKeepExpiry(write.getPut().getKeepExpiry());
    } else {
      cas.setDelete(true);
    }
    return write.toBuilder().setCompareAndSet(cas).build();
  }

  private void requireRoomFor(List<TransactionKey> keys) {
    long added = keys.stream().filter(key -> !used.contains(key)).distinct().count();
    checkAtMost(used.size() + added, "keys", Limits.BATCH_OPERATIONS_MAX);
  }

  static void checkBytes(int bytes) {
    checkAtMost(bytes, "bytes", Limits.FRAME_BYTES_MAX);
  }

  private static void checkAtMost(long found, String unit, int limit) {
    if (found > limit) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "the transaction has %d %s, and the limit is %d; divide it into smaller ones"
              .formatted(found, unit, limit));
    }
  }
}
