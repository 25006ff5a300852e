package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.LastWriteWins.Merged;
import io.capstan.server.replication.quorum.Convergence.Shared;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreUnreadableException;
import io.capstan.version.Version;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What {@link ReplicaWriter} writes at once: each row merged with the one that is there, or that an
 * earlier task of the batch has left. For its thread alone.
 */
final class MergedBatch {
  /** In the place of a task whose stage has failed already. */
  private static final Stored FAILED = new Stored(LastWriteWins.Fate.SUPERSEDED, false);

  private final RowStore store;
  private final IntPredicate isDropped;
  private final ClosedStamps closed;
  private final HintTotals hints;
  private final List<SliceTrees.Change> rows = new ArrayList<>();
  private final Set<Shared> unreadable = new HashSet<>();
  private final ConflictJournal conflicts;
  private final RowStore.Batch changes = new RowStore.Batch();
  private final Map<ByteBuffer, Optional<Row>> changed = new HashMap<>();
  private final List<Stored> done = new ArrayList<>();

  /**
   * What is to be done with one key.
   *
   * @param row to be stored; null: the one of version {@code removes} is to go, and without that
   *     all hints whose keys begin with this one
   * @param source where the row comes from
   */
  @SuppressWarnings("ArrayRecordComponent") // carried, never compared
  record Task(
      byte[] key,
      @Nullable Row row,
      @Nullable Version removes,
      Source source,
      Duration syncWithin,
      CompletableFuture<Stored> promise) {
    boolean removesAll() {
      return row == null && removes == null;
    }

    long bytes() {
      return (long) key.length + (row == null ? 0 : row.payload().size());
    }
  }

  /** Where a row comes from, which decides how old it may be. */
  enum Source {
    /** A client's write, or a copy of it that was late. */
    WRITE,
    /** Another replica, which had all rows that the cluster has agreed on. */
    REPLICA,
    /** All that the other replicas have, merged: it may replace a row that cannot be read. */
    ALL_REPLICAS
  }

  private MergedBatch(
      RowStore store,
      IntPredicate isDropped,
      ClosedStamps closed,
      HintTotals hints,
      ConflictJournal conflicts) {
    this.store = store;
    this.isDropped = isDropped;
    this.closed = closed;
    this.hints = hints;
    this.conflicts = conflicts;
  }

  /**
   * Writes a batch, and leaves the sync to the caller. The stage of a task that cannot be judged
   * fails here, and the others are none the worse for it.
   *
   * @return what became of each task
   */
  static List<Stored> write(
      RowStore store,
      IntPredicate isDropped,
      ClosedStamps closed,
      HintTotals hints,
      ConflictJournal conflicts,
      SliceTrees trees,
      MergeFeeds feeds,
      List<Task> tasks) {
    MergedBatch batch = new MergedBatch(store, isDropped, closed, hints, conflicts);
    boolean written = false;
    try {
      tasks.forEach(batch::add);
      hints.addTo(batch.changes);
      conflicts.trim(batch.changes);
      if (!batch.changes.changes().isEmpty()) {
        trees.write(batch.changes, batch.rows);
        trees.forget(batch.unreadable::contains); // nobody knows what their sums had of such a row
        feeds.merged(batch.rows);
      }
      written = true;
    } finally {
      hints.settle(written);
    }
    return batch.done;
  }

  private void add(Task task) {
    try {
      fence(task);
      done.add(task.removesAll() ? removeHints(task) : change(task, before(task)));
    } catch (CapstanException e) {
      task.promise().completeExceptionally(e);
      done.add(FAILED);
    }
  }

  /** The caller's own look may be older than the drop, and its row have waited here. */
  private void fence(Task task) {
    RowKey key = RowKey.parse(task.key());
    if (key.kind() == Kind.ROW && isDropped.test(key.keyspaceIncarnation())) {
      throw CapstanException.of(
          Failure.KEYSPACE_GONE,
          "keyspace incarnation %d was dropped"
              .formatted(Integer.toUnsignedLong(key.keyspaceIncarnation())));
    }
  }

  private @Nullable Row before(Task task) {
    Optional<Row> present = changed.get(ByteBuffer.wrap(task.key()));
    if (present != null) {
      return present.orElse(null);
    }
    try {
      byte[] value = store.get(task.key());
      return value == null ? null : RowCodec.decode(task.key(), value);
    } catch (CorruptRowException | StoreUnreadableException e) {
      if (task.source() == Source.ALL_REPLICAS) {
        RowKey key = RowKey.parse(task.key());
        unreadable.add(new Shared(key.keyspaceIncarnation(), key.shard()));
        return null;
      }
      throw CapstanException.of(
          Failure.CORRUPT_ROW, "the row that is there cannot be read: " + e.getMessage());
    } catch (StoreException e) {
      throw CapstanException.of(
          Failure.REPLICA_FAILED, "the row that is there cannot be read now: " + e.getMessage());
    }
  }

  /** Reads nothing, so that damaged ones go too. */
  private Stored removeHints(Task task) {
    RowKey prefix = RowKey.parse(task.key());
    changes.deleteRange(task.key(), prefix.toBytesBehindPrefix());
    hints.removed(prefix);
    return new Stored(LastWriteWins.Fate.STORED, false);
  }

  private Stored change(Task task, @Nullable Row before) {
    Row row = task.row();
    if (row == null) {
      boolean removed = before != null && before.version().equals(task.removes());
      if (removed) {
        changes.delete(task.key());
        changed(task, before, null);
      }
      return new Stored(removed ? LastWriteWins.Fate.STORED : LastWriteWins.Fate.SUPERSEDED, false);
    }
    // By the write's own time: this node's clock may be off, and every replica is to say the same.
    long writtenMillis = LastWriteWins.stamp(row).time().millis();
    boolean hadValue = before != null && before.isLiveAt(writtenMillis);
    Merged merged = LastWriteWins.merge(before, row);
    boolean isNews = !merged.row().equals(before);
    if (isNews && isForgotten(task, row, before)) {
      return new Stored(LastWriteWins.Fate.SUPERSEDED, false);
    }
    conflicts.merged(changes, task.key(), before, row);
    if (isNews) {
      changes.put(task.key(), RowCodec.encode(task.key(), merged.row()));
      changed(task, before, merged.row());
    }
    return new Stored(merged.fate(), hadValue);
  }

  /**
   * Whether a row is one of those that all replicas have had and removed since.
   *
   * @throws CapstanException for a row that is too old to be taken
   */
  private boolean isForgotten(Task task, Row row, @Nullable Row before) {
    RowKey key = RowKey.parse(task.key());
    long written = LastWriteWins.stamp(row).time().millis();
    if (key.kind() != Kind.ROW
        || task.source() == Source.ALL_REPLICAS
        || written >= closed.closedMillis(key.keyspaceIncarnation())
        || (before != null && LastWriteWins.isDeletionOf(row, before))) {
      return false;
    }
    long purged = closed.purgedMillis(key.keyspaceIncarnation());
    if (written >= purged) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the replicas are finding out whether they have the same old rows; try again soon");
    }
    if (before == null || isGone(before, purged)) {
      if (isGone(row, purged)) {
        return true;
      }
      if (row.isDeleted()) {
        return false; // others know of it for some time yet
      }
    }
    if (task.source() == Source.WRITE) {
      throw CapstanException.of(
          Failure.STAMP_TOO_OLD,
          "the row was written before %d, and all replicas have agreed since on what there was then"
              .formatted(purged));
    }
    return false;
  }

  /** Whether a row was deleted or has expired, and all replicas have forgotten it or will. */
  private static boolean isGone(Row row, long purgedMillis) {
    return LastWriteWins.removableFromMillis(row) < purgedMillis;
  }

  private void changed(Task task, @Nullable Row before, @Nullable Row after) {
    changed.put(ByteBuffer.wrap(task.key()), Optional.ofNullable(after));
    RowKey key = RowKey.parse(task.key());
    if (key.kind() == Kind.HINT) {
      hints.changed(key, before, after);
    } else {
      rows.add(new SliceTrees.Change(task.key(), before, after));
    }
  }
}
