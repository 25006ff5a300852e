package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.index.IndexDefinitions;
import io.capstan.log.v1.IndexConfig;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.Puts;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Quota.Admission;
import io.capstan.server.core.index.IndexWork;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The limit on the index work of rows that must change together (protocols/indexes.md R35). */
final class IndexAdmission {
  private static final Quota QUOTA =
      new Quota(
          IndexDefinitions.INDEX_WORK_MAX,
          Outcomes.INDEXES_BUSY,
          Outcomes.refused(
              Failure.LIMIT_EXCEEDED,
              "the index entries that this request changes exceed the limit INDEX_WORK_MAX = "
                  + IndexDefinitions.INDEX_WORK_MAX
                  + " in one shard; change fewer rows with large values or long arrays at once"));

  private IndexAdmission() {}

  /** Returns the refusal of a batch with these effects, or null if it may proceed. */
  static @Nullable WriteOutcome refusal(
      int keyspace, Map<ByteString, Effect> effects, MutableRows.Indexes indexes) {
    if (!indexes.has(keyspace)) {
      return null;
    }
    ToLongFunction<Map.Entry<ByteString, Effect>> work =
        row ->
            indexes.measure(
                keyspace,
                row.getKey(),
                row.getValue() instanceof Effect.Store store ? store.row().payload() : null);
    return QUOTA.measure(effects.entrySet(), work).refusal();
  }

  /** Returns false if a pack's puts must be admitted one by one. */
  static boolean admitsAll(int keyspace, Puts puts, MutableRows.Indexes indexes) {
    if (!indexes.has(keyspace)) {
      return true;
    }
    List<Integer> positions = IntStream.range(0, puts.getKeysCount()).boxed().toList();
    ToLongFunction<Integer> work =
        i -> indexes.measure(keyspace, puts.getKeys(i), puts.getValues(i));
    return !indexes.refusesWrites(keyspace) && QUOTA.measure(positions, work).refusal() == null;
  }

  /** Decides about locks that are committed at once. */
  static Admission admitCommit(List<Intent.Lock> locks, MutableRows.Indexes indexes) {
    ToLongFunction<Intent.Lock> work =
        lock ->
            isIndexed(lock, indexes)
                ? indexes.measure(
                    lock.getKeyspaceIncarnation(),
                    lock.getKey(),
                    lock.hasPut() ? lock.getPut() : null)
                : 0;
    return QUOTA.admitTransaction(QUOTA.measure(locks, work), 0);
  }

  /** Decides about the locks of a new intent. */
  static Admission admitIntent(
      List<Intent.Lock> locks, Collection<Intent> intents, MutableRows rows) {
    MutableRows.Indexes indexes = rows.indexes();
    ToLongFunction<Intent.Lock> work =
        lock ->
            isIndexed(lock, indexes)
                ? commitWork(
                    lock,
                    rows,
                    value -> indexes.estimate(lock.getKeyspaceIncarnation(), lock.getKey(), value))
                : 0;
    Admission own = QUOTA.measure(locks, work);
    return own.equals(Admission.FREE)
        ? own
        : QUOTA.admitTransaction(own, intents.stream().mapToLong(Intent::getIndexWork).sum());
  }

  /** Returns false if new indexes must wait for intents, which were admitted without them. */
  static boolean admitsConfig(
      int keyspace, IndexConfig config, Collection<Intent> intents, MutableRows rows) {
    IndexWork work = IndexWork.of(config);
    long total = 0;
    for (Intent intent : intents) {
      for (Intent.Lock lock : intent.getLocksList()) {
        if (lock.getKeyspaceIncarnation() == keyspace && replaces(lock)) {
          total += commitWork(lock, rows, value -> work.estimate(lock.getKey(), value));
          if (total > QUOTA.intentsMax()) {
            return false;
          }
        }
      }
    }
    return true;
  }

  /** Uses the old value instead of its entries, which a build can add before the commit. */
  private static long commitWork(
      Intent.Lock lock, MutableRows rows, ToLongFunction<ByteString> work) {
    Row old = rows.get(lock.getKeyspaceIncarnation(), lock.getKey());
    return (old == null ? 0 : work.applyAsLong(old.payload()))
        + (lock.hasPut() ? work.applyAsLong(lock.getPut()) : 0);
  }

  private static boolean isIndexed(Intent.Lock lock, MutableRows.Indexes indexes) {
    return replaces(lock) && indexes.has(lock.getKeyspaceIncarnation());
  }

  /** An addition does not count, because a counter has at most one short entry per index. */
  private static boolean replaces(Intent.Lock lock) {
    return lock.hasPut() || lock.hasDelete();
  }
}
