package io.capstan.server.cluster.recovery.offline;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.server.cluster.recovery.MigrationRecovery;
import io.capstan.server.core.Effect;
import io.capstan.server.core.IntentEffects;
import io.capstan.server.core.Row;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.VersionFloor;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.TransactionRecords;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The part of a recovery that ends all transactions, after the logs have been applied. An intent is
 * applied if a surviving commit record names it, and is discarded otherwise.
 *
 * <p>This step precedes {@link MigrationRecovery}, which may remove a primary, give an intent's
 * keys to another shard, or let a shard id be issued again. No record of an attempt outlives it.
 */
final class TransactionRecovery {
  private static final byte[] FIRST = new ShardKeys(0).transaction(ByteString.EMPTY).toBytes();
  private static final byte[] END =
      new ShardKeys(RowKey.SHARD_MAX).transaction(ByteString.EMPTY).toPrefixEndBytes();
  private static final RowStore.PageLimit PAGE = new RowStore.PageLimit(1000, 4 << 20);

  private final RowStore store;
  private final long wallMillis;

  private record IntentId(AttemptId attempt, int shard, long index) {}

  TransactionRecovery(RowStore store, long wallMillis) {
    this.store = store;
    this.wallMillis = wallMillis;
  }

  /**
   * Resolves all intents and deletes all records in one atomic write. The caller must flush the
   * store.
   */
  void run() {
    var batch = new RowStore.Batch();
    Map<IntentId, Intent> intents = new HashMap<>();
    Map<IntentId, CommitRecord> committed = new HashMap<>();
    try (RowStore.View view = store.snapshot()) {
      for (int shard : deleteRecords(view, batch)) {
        TransactionRecords.read(
            view,
            new ShardKeys(shard),
            intent ->
                intents.put(new IntentId(intent.getAttempt(), shard, intent.getIndex()), intent),
            commit -> intentsOf(commit).forEach(id -> committed.put(id, commit)));
      }
      applyCommitted(view, intents, committed, batch);
    }
    store.write(batch);
  }

  /** Adds the deletion of every record to the batch, and returns the shards that have records. */
  private static Set<Integer> deleteRecords(RowStore.View view, RowStore.Batch batch) {
    Set<Integer> shards = new HashSet<>();
    for (RowStore.Entry entry : view.entries(FIRST, END, PAGE)) {
      shards.add(RowKey.parse(entry.key()).shard());
      batch.delete(entry.key());
    }
    return shards;
  }

  private static List<IntentId> intentsOf(CommitRecord commit) {
    return commit.getIntentsList().stream()
        .map(named -> new IntentId(commit.getAttempt(), named.getShard(), named.getIndex()))
        .toList();
  }

  private void applyCommitted(
      RowStore.View view,
      Map<IntentId, Intent> intents,
      Map<IntentId, CommitRecord> committed,
      RowStore.Batch batch) {
    Map<Integer, Long> highest = new HashMap<>();
    Map<RowKey, Effect> effects = new HashMap<>();
    intents.forEach((id, intent) -> {
      CommitRecord commit = committed.get(id);
      if (commit != null) {
        apply(view, new ShardKeys(id.shard()), intent, commit, effects);
        highest.merge(
            id.shard(),
            ((LogVersion) Version.parse(commit.getVersion().toByteArray())).index(),
            Math::max);
      }
    });
    effects.forEach((key, effect) -> {
      write(key, effect, batch);
      if (effect instanceof Effect.Store stored) {
        highest.merge(key.shard(), ((LogVersion) stored.row().version()).index(), Math::max);
      }
    });
    highest.forEach((shard, index) -> raiseVersions(view, new ShardKeys(shard), index, batch));
  }

  /** Makes a shard's later versions exceed a committed one, which may come from another shard. */
  private static void raiseVersions(
      RowStore.View view, ShardKeys keys, long versionIndex, RowStore.Batch batch) {
    AppliedRecord applied = AppliedRecords.read(view, keys).orElseThrow();
    long offset = Math.max(applied.getVersionOffset(), versionIndex - applied.getIndex());
    byte[] key = keys.applied().toBytes();
    batch.put(key, RecordCodec.encode(key, applied.toBuilder().setVersionOffset(offset).build()));
  }

  /** Adds an intent's effects to those of earlier ones, which may have added to the same rows. */
  private void apply(
      RowStore.View view,
      ShardKeys keys,
      Intent intent,
      CommitRecord commit,
      Map<RowKey, Effect> effects) {
    AppliedRecord applied = AppliedRecords.read(view, keys).orElseThrow();
    for (Intent.Lock lock : withUnusedVersions(intent, applied)) {
      RowKey key = keys.row(lock.getKeyspaceIncarnation(), lock.getKey());
      Row current = effects.get(key) instanceof Effect.Store sum ? sum.row() : stored(key);
      Effect effect = IntentEffects.of(lock, current, commit, ShardTime.of(applied));
      if (!(effect instanceof Effect.None)
          && !applied.getDroppedKeyspacesList().contains(lock.getKeyspaceIncarnation())) {
        effects.put(key, effect);
      }
    }
  }

  /** Lost entries may have given a row's next versions to other sums. */
  private List<Intent.Lock> withUnusedVersions(Intent intent, AppliedRecord applied) {
    long floor = VersionFloor.above(applied.getIndex() + applied.getVersionOffset(), wallMillis);
    Intent.Builder raised = intent.toBuilder();
    raised.getLocksBuilderList().stream()
        .filter(Intent.Lock.Builder::hasAddition)
        .forEach(
            lock -> lock.getAdditionBuilder().setMinVersion(new LogVersion(floor, 0).number()));
    return raised.getLocksList();
  }

  private @Nullable Row stored(RowKey key) {
    byte[] value = store.get(key.toBytes());
    return value == null ? null : RowCodec.decode(key.toBytes(), value);
  }

  /** Changes a row together with its entry in the expiry index. */
  private void write(RowKey key, Effect effect, RowStore.Batch batch) {
    Row old = stored(key);
    if (old != null && old.expiryMillis() != 0) {
      batch.delete(expiryKey(key, old));
    }
    if (effect instanceof Effect.Store stored) {
      batch.put(key.toBytes(), RowCodec.encode(key.toBytes(), stored.row()));
      if (stored.row().expiryMillis() != 0) {
        batch.put(expiryKey(key, stored.row()), new byte[0]);
      }
    } else {
      batch.delete(key.toBytes());
    }
  }

  private static byte[] expiryKey(RowKey key, Row row) {
    return new ShardKeys(key.shard())
        .expiry(key.keyspaceIncarnation(), row.expiryMillis(), key.rest())
        .toBytes();
  }
}
