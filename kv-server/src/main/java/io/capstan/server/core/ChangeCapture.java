package io.capstan.server.core;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Batch;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.Write;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.Token;
import io.capstan.server.core.transaction.CombinedPlans;
import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedEvent.Cause;
import io.capstan.v1.FeedTransaction;
import io.capstan.v1.RowRevision;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The translation of a command's effects into the changes of feeds (protocols/feed.md R28). Call it
 * before an effect reaches the rows. It ignores keyspaces without a running feed.
 */
record ChangeCapture(ShardFeeds feeds, ShardTime time, MutableRows rows) {
  private static final int ID_BYTES = 16;

  /**
   * A transaction that has committed.
   *
   * @param attempt the default instance if it involves only this shard
   * @param summary as in {@code Command}
   * @param timeMillis the commit time, or 0 if unknown
   */
  record Commit(AttemptId attempt, FeedTransaction summary, LogVersion version, long timeMillis) {}

  void write(int keyspace, Write write, Effect effect, LogVersion at) {
    if (feeds.running(keyspace) != null) {
      FeedEvent.Builder event =
          event().setCause(write.hasTouch() ? Cause.CAUSE_TOUCH : Cause.CAUSE_PUT);
      replace(keyspace, write.getKey(), effect, at, event, time.millis());
    }
  }

  void put(int keyspace, ByteString key, Effect effect, LogVersion at) {
    if (feeds.running(keyspace) != null) {
      replace(keyspace, key, effect, at, event(), time.millis());
    }
  }

  void batch(int keyspace, Batch batch, Map<ByteString, Effect> effects, LogVersion at) {
    if (feeds.running(keyspace) != null && !effects.isEmpty()) {
      FeedTransaction transaction =
          FeedTransaction.newBuilder()
              .setId(localId(at, keyspace, batch.getWrites(0).getKey()))
              .setWrites((int) batch.getWritesList().stream().map(Write::getKey).distinct().count())
              .addKeyspaceIncarnations(keyspace)
              .build();
      effects.forEach((key, effect) ->
          replace(keyspace, key, effect, at, event().setTransaction(transaction), time.millis()));
    }
  }

  /** Captures the effect of one lock. {@code first} is the transaction's first in this shard. */
  void commit(Commit commit, Intent.Lock first, Intent.Lock lock, Effect effect) {
    if (feeds.running(lock.getKeyspaceIncarnation()) == null) {
      return;
    }
    LogVersion version = CombinedPlans.version(commit.version, lock.getMember());
    FeedEvent.Builder event =
        event()
            .setTransaction(commit.summary.toBuilder().setId(id(commit.attempt, version, first)));
    if (commit.timeMillis != 0) {
      event.setTimeMillis(commit.timeMillis);
    }
    if (lock.hasAddition()) {
      event.setDelta(lock.getAddition().getDelta());
    }
    // A row that the transaction has found alive does not expire before the commit.
    long expiredBy =
        lock.getReadExpiryMillis() != 0
            ? 0
            : Math.min(time.millis(), time.fromWall(event.getTimeMillis()));
    replace(lock.getKeyspaceIncarnation(), lock.getKey(), effect, version, event, expiredBy);
  }

  /** Captures a row that a range deletion has removed. */
  void removed(int keyspace, ByteString key, Row row, LogVersion at) {
    if (feeds.running(keyspace) == null) {
      return;
    }
    Row old = feeds.previous().areRecorded(keyspace) ? feeds.previous().charge(row) : null;
    if (row.isLiveAt(time.millis())) {
      append(keyspace, change(key, at), old, event().setCause(Cause.CAUSE_DELETE));
    } else {
      expired(keyspace, key, old, row.expiryMillis(), feeds.clockMillis(time));
    }
  }

  /** Captures an expiry in a running feed. {@code old} is null unless that records the value. */
  void expired(
      int keyspace, ByteString key, @Nullable Row old, long expiryMillis, long commitMillis) {
    append(
        keyspace,
        Change.newBuilder().setKey(key),
        old,
        FeedEvent.newBuilder()
            .setCause(Cause.CAUSE_EXPIRY)
            .setTimeMillis(commitMillis)
            .setExpiresAtMillis(toWall(expiryMillis)));
  }

  /** Captures an effect, after the expiry of the old row if that was due by a shard time. */
  private void replace(
      int keyspace,
      ByteString key,
      Effect effect,
      LogVersion at,
      FeedEvent.Builder event,
      long expiredBy) {
    if (effect instanceof Effect.None) {
      return;
    }
    boolean recordsOld = feeds.previous().areRecorded(keyspace);
    Row old = recordsOld ? feeds.previous().charge(rows.get(keyspace, key)) : null;
    long oldExpiry = old != null ? old.expiryMillis() : rows.expiryMillis(keyspace, key);
    boolean hasExpired = oldExpiry != 0 && oldExpiry <= expiredBy;
    if (hasExpired) {
      expired(keyspace, key, old, oldExpiry, event.getTimeMillis());
    }
    if (effect instanceof Effect.Store store) {
      Row row = store.row();
      append(
          keyspace,
          change(key, row.version()).setAfter(RowRevision.newBuilder().setValue(row.payload())),
          hasExpired ? null : old,
          event.setExpiresAtMillis(toWall(row.expiryMillis())));
    } else if (!hasExpired && (!event.hasTransaction() || rows.get(keyspace, key) != null)) {
      // The lookup is for batches, which can create a row and delete it again.
      append(keyspace, change(key, at), old, event.setCause(Cause.CAUSE_DELETE));
    }
  }

  private void append(
      int keyspace, Change.Builder change, @Nullable Row old, FeedEvent.Builder event) {
    change.setBeforeKnown(feeds.previous().areRecorded(keyspace));
    if (old != null) {
      change.setBefore(RowRevision.newBuilder().setValue(old.payload()));
    }
    feeds.writer(keyspace, time, rows).append(change, event);
  }

  private FeedEvent.Builder event() {
    return FeedEvent.newBuilder().setCause(Cause.CAUSE_PUT).setTimeMillis(feeds.clockMillis(time));
  }

  private long toWall(long expiryMillis) {
    return expiryMillis == 0 ? 0 : Math.max(1, time.toWall(expiryMillis));
  }

  private static Change.Builder change(ByteString key, Version version) {
    return Change.newBuilder()
        .setKey(key)
        .setVersion(UnsafeByteOperations.unsafeWrap(version.toBytes()));
  }

  private static ByteString id(AttemptId attempt, LogVersion version, Intent.Lock first) {
    return attempt.equals(AttemptId.getDefaultInstance())
        ? localId(version, first.getKeyspaceIncarnation(), first.getKey())
        : id(version, attempt.getNonce());
  }

  /** Versions are unique only within a slice, which is one of two depending on hash tags. */
  private static ByteString localId(LogVersion version, int keyspace, ByteString key) {
    byte[] bytes = key.toByteArray();
    int slices =
        ShardLayout.sliceOf(true, bytes) * Token.SLICES + ShardLayout.sliceOf(false, bytes);
    return id(version, ((long) keyspace << Integer.SIZE) | slices);
  }

  private static ByteString id(LogVersion version, long origin) {
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(ID_BYTES).putLong(version.number()).putLong(origin).array());
  }
}
