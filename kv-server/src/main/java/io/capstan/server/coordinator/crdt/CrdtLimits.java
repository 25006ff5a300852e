package io.capstan.server.coordinator.crdt;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.PartKey;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.eventual.quorum.ReplicaKey;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The admission check that keeps CRDTs within their limits. It judges an update by one replica's
 * state, so concurrent updates through other nodes can exceed a limit. Replicas merge regardless,
 * and an update that does not grow the CRDT is always admitted. Thread-safe.
 */
final class CrdtLimits {
  /** The size of admitted updates that a check may overlook. */
  private static final long UNSEEN_BYTES_MAX = Limits.CRDT_BYTES_MAX / 2;

  /** The size of the admitted updates that may not be in the local state yet. */
  private final Map<ReplicaKey, Long> inFlightBytes = new ConcurrentHashMap<>();

  /** A stored state, and the size of the updates that were admitted against it, which it lacks. */
  record Baseline(CrdtState state, AtomicLong admittedBytes) {}

  /** Runs a write if its update is within the limits, or throws LIMIT_EXCEEDED or OVERLOADED. */
  <T> CompletionStage<T> admit(
      ReplicaKey key,
      PartKey.Kind kind,
      Baseline baseline,
      CrdtState update,
      Supplier<CompletionStage<T>> write) {
    CrdtState stored = baseline.state();
    if (isNearLimit(kind, stored, update)) {
      checkMerged(kind, stored, update);
    }

    long own = update.getSerializedSize();
    try {
      if (inFlightBytes.merge(key, own, Long::sum) - own > UNSEEN_BYTES_MAX
          || baseline.admittedBytes().getAndAdd(own) > UNSEEN_BYTES_MAX) {
        throw CapstanException.of(
            Failure.OVERLOADED, "too many large updates of this key are in flight");
      }
      return write.get().whenComplete((done, failure) -> release(key, own));
    } catch (RuntimeException e) {
      release(key, own);
      throw e;
    }
  }

  /** Returns false if the update fits without a trial merge, whose cost grows with the state. */
  private static boolean isNearLimit(PartKey.Kind kind, CrdtState stored, CrdtState update) {
    int entriesMax = kind == PartKey.Kind.VALUE ? Limits.SIBLINGS_MAX : Limits.ELEMENTS_MAX;
    return stored.getEntriesCount() + update.getEntriesCount() > entriesMax
        || stored.getSerializedSize() + update.getSerializedSize() > Limits.CRDT_BYTES_MAX / 8 * 7;
  }

  private static void checkMerged(PartKey.Kind kind, CrdtState stored, CrdtState update) {
    CrdtState before =
        CrdtRows.merge(stored, Entries.expiration(stored, update.getUpdatedMillis()));
    CrdtState after = CrdtRows.merge(before, update);
    checkCount(kind, before, after);
    boolean adds = update.getEntriesCount() > 0 || addsWriter(before, after);
    // Other updates add only bookkeeping, and must work on a CRDT that merges took past the limit.
    long bytesMax = adds ? Limits.CRDT_BYTES_MAX : 4L * Limits.CRDT_BYTES_MAX;
    long bytes = after.getSerializedSize();
    if (bytes > Math.max(bytesMax, before.getSerializedSize())) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "bytes of the %s: %d, limit CRDT_BYTES_MAX = %d; remove some, or spread them over several keys"
              .formatted(what(kind), bytes, Limits.CRDT_BYTES_MAX));
    }
  }

  /**
   * Returns true if an update has a new entry or a counter's new writer. A retry has neither, nor
   * has an update or renewal of a running total.
   */
  static boolean addsData(CrdtState stored, CrdtState update) {
    if (update.getEntriesCount() == 0) {
      return addsWriter(stored, CrdtRows.merge(stored, update));
    }
    return update.getEntriesList().stream()
        .map(CrdtEntry::getId)
        .anyMatch(id ->
            !Entries.isRemoved(stored, id)
                && stored.getEntriesList().stream().noneMatch(entry -> entry.getId() == id));
  }

  private static boolean addsWriter(CrdtState before, CrdtState after) {
    return after.getCounter().getAdded().getWritersCount()
        > before.getCounter().getAdded().getWritersCount();
  }

  private void release(ReplicaKey key, long bytes) {
    inFlightBytes.computeIfPresent(key, (unused, sum) -> sum == bytes ? null : sum - bytes);
  }

  private static void checkCount(PartKey.Kind kind, CrdtState before, CrdtState after) {
    boolean siblings = kind == PartKey.Kind.VALUE;
    int max = siblings ? Limits.SIBLINGS_MAX : Limits.ELEMENTS_MAX;
    if (after.getEntriesCount() > max
        && count(siblings, after) > Math.max(max, count(siblings, before))) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          siblings
              ? "siblings: %d, limit SIBLINGS_MAX = %d; read the key, and write a value that replaces them"
                  .formatted(count(true, after), max)
              : "%s: %d, limit ELEMENTS_MAX = %d; remove some, or spread them over several keys"
                  .formatted(what(kind), count(false, after), max));
    }
  }

  private static long count(boolean siblings, CrdtState state) {
    return siblings
        ? state.getEntriesCount()
        : state.getEntriesList().stream().map(CrdtEntry::getName).distinct().count();
  }

  private static String what(PartKey.Kind kind) {
    return switch (kind) {
      case VALUE -> "siblings";
      case ELEMENT -> "elements";
      case FIELD -> "fields";
      case COUNT, FOLDED_REQUEST -> "running totals";
    };
  }
}
