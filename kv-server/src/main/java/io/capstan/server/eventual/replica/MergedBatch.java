package io.capstan.server.eventual.replica;

import static java.util.Objects.requireNonNull;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.LastWriteWins.Merged;
import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.merkle.RowSummary;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.tracking.ChangeTrackers;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.EncodedRow;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreUnreadableException;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One write batch of a {@link WriterPartition}. Each row is merged with the stored row, or with the
 * result of an earlier task in the batch. Not thread-safe.
 */
final class MergedBatch {
  /** A placeholder result for a task whose stage has already failed. */
  private static final Stored FAILED = new Stored(LastWriteWins.Fate.SUPERSEDED, false);

  /** The size of old and new rows at which a batch leaves further keys to the next batch. */
  static final long HELD_BYTES_MAX = 4 << 20;

  /** The bytes that a keyspace may add to a full batch, so small writes overtake a backlog. */
  private static final long EXTRA_BYTES_MAX = 256 << 10;

  /** The size of a stored row without its payload. */
  private static final int ROW_OVERHEAD_BYTES =
      RowCodec.encode(new byte[0], Row.tombstone(new Stamp(HybridTime.ZERO, 0, 0, 0))).length;

  private final ReplicaState state;
  private final ReadAhead.Fetched fetched;
  private final List<Task> tasks;
  private final List<Stored> results;
  private final List<Task> postponed = new ArrayList<>();
  private final List<MerkleTrees.Change> rows;
  private final Set<KeyspaceSlice> unreadable = new HashSet<>();
  private final List<ConflictJournal.Merge> journaled = new ArrayList<>();
  private final HintTotals.Changes hints;
  private final RowStore.Batch changes = new RowStore.Batch();
  private final Map<DiskKey, Optional<EncodedRow>> changed;
  private long heldBytes;

  /** The latest keyspace that passed {@link #fence}. Fences and drops wait for a whole batch. */
  private long admitted = Long.MIN_VALUE;

  private final Map<Integer, Long> extraBytes = new HashMap<>();

  /** The updates of each CRDT, so that a batch rewrites a large state only once. */
  private final Map<DiskKey, List<Task>> updates = new LinkedHashMap<>();

  /**
   * A store, replace or remove operation on one key.
   *
   * @param row the new row, or null to remove one. If {@code removes} is null too, all hints with
   *     the key as their prefix are removed
   * @param removes if set, the task applies only to a row that passes this test, and replaces that
   *     row without a merge
   * @param source the origin of the row
   */
  record Task(
      DiskKey id,
      @Nullable Row row,
      @Nullable Predicate<Row> removes,
      Source source,
      Duration syncWithin,
      CompletableFuture<Stored> promise) {
    byte[] key() {
      return id.bytes();
    }

    boolean removesAll() {
      return row == null && removes == null;
    }

    /** Returns the heap that the task and its waiting caller occupy. */
    long bytes() {
      return Footprints.REQUEST_BYTES + 2L * key().length + payloadBytes();
    }

    int payloadBytes() {
      return row == null ? 0 : row.payload().size();
    }
  }

  /** The origin of a row, which determines how old it may be. */
  enum Source {
    /** A client write, or a delayed copy of one. */
    WRITE,
    /** A copy from a replica that has all the rows on which the cluster has agreed. */
    REPLICA,
    /** The merged result of the other replicas, which may overwrite an unreadable row. */
    ALL_REPLICAS,
    /** A removal by tombstone GC, which depends only on the times of the stored row. */
    PURGE
  }

  private MergedBatch(ReplicaState state, ReadAhead.Fetched fetched) {
    this.state = state;
    this.fetched = fetched;
    this.tasks = new ArrayList<>(fetched.tasks());
    this.results = new ArrayList<>(fetched.tasks());
    this.rows = new ArrayList<>(fetched.tasks());
    this.changed = new HashMap<>(2 * fetched.tasks());
    this.hints = state.hints().newChanges();
  }

  /**
   * Merges as many tasks as fit. A task that is rejected has its stage failed here, without
   * affecting the other tasks.
   */
  static MergedBatch of(ReplicaState state, List<Task> queued, ReadAhead.Fetched fetched) {
    MergedBatch batch = new MergedBatch(state, fetched);
    for (int i = 0; i < queued.size(); i++) {
      Task task = queued.get(i);
      Stored result = i < fetched.tasks() ? batch.add(task) : batch.addIfRoom(task);
      if (result == null) {
        batch.postponed.add(task);
      } else {
        batch.tasks.add(task);
        batch.results.add(result);
      }
    }
    batch.applyUpdates();
    return batch;
  }

  List<Task> tasks() {
    return tasks;
  }

  /** Returns the result of each of the {@link #tasks}, by position. */
  List<Stored> results() {
    return results;
  }

  /** Returns the tasks that are left to the next batch. */
  List<Task> postponed() {
    return postponed;
  }

  /** Writes the batch without syncing it. */
  void write() {
    hints.addTo(changes);
    if (journaled.isEmpty()) {
      writeChanges();
    } else {
      state.conflicts().record(journaled, changes, this::writeChanges);
    }
    state.trackers().mark(rows);
    hints.commit();
    if (!unreadable.isEmpty()) {
      state.trees().forget(unreadable::contains); // the unreadable row's hash cannot be subtracted
    }
    state.feeds().merged(rows);
  }

  private void writeChanges() {
    if (!changes.changes().isEmpty()) {
      state.indexes().formerStamps().delete();
      state.trees().write(changes, rows);
    }
  }

  /** Returns null if the task does not fit. No later task of its key then does. */
  private @Nullable Stored addIfRoom(Task task) {
    if (heldBytes < HELD_BYTES_MAX || updates.containsKey(task.id())) {
      return add(task);
    }
    int keyspace = RowKey.parse(task.key()).keyspaceIncarnation();
    if (extraBytes.getOrDefault(keyspace, 0L) >= EXTRA_BYTES_MAX) {
      return null;
    }
    long before = heldBytes;
    Stored result = add(task);
    extraBytes.merge(keyspace, heldBytes - before, Long::sum);
    return result;
  }

  private Stored add(Task task) {
    try {
      RowKey key = RowKey.parse(task.key());
      fence(key);
      if (task.removesAll()) {
        return removeHints(key);
      }
      Stored unread = replaceUnread(task, key);
      return unread != null ? unread : change(task, key, before(task));
    } catch (CapstanException e) {
      task.promise().completeExceptionally(e);
      return FAILED;
    }
  }

  /** Rejects a row of a keyspace that was dropped or fenced, possibly while the task was queued. */
  private void fence(RowKey key) {
    int keyspace = key.keyspaceIncarnation();
    if (key.kind() == Kind.HINT || keyspace == admitted) {
      return;
    }
    // The fence comes first, because a swap ends the pause by dropping the keyspace.
    if (state.trackers().isFenced(keyspace)) {
      throw ChangeTrackers.refusal();
    }
    if (state.isDropped().test(keyspace)) {
      throw CapstanException.of(
          Failure.KEYSPACE_GONE,
          "keyspace incarnation %d was dropped".formatted(Integer.toUnsignedLong(keyspace)));
    }
    admitted = keyspace;
  }

  /** Replaces or removes a value by means of its summary, or returns null if it must be read. */
  private @Nullable Stored replaceUnread(Task task, RowKey key) {
    if (fetched.summaries().isEmpty()) {
      return null;
    }
    // A summary holds only for the first task of its key, which may not be the one that fetched it.
    RowSummary summary = fetched.summaries().remove(task.id());
    Row row = task.row();
    if (summary == null || !state.suffices(summary, task) || (row != null && isClosed(key, row))) {
      return null;
    }
    heldBytes += task.payloadBytes();
    Row before = summary.header();
    EncodedRow after = overwrite(task, row, summary.valueBytes());
    state.indexes().changed(changes, key, before, row);
    rows.add(new MerkleTrees.Change(key, null, after, summary.sum()));
    boolean hadValue = row != null && before.isLiveAt(LastWriteWins.stamp(row).time().millis());
    return new Stored(LastWriteWins.Fate.STORED, hadValue);
  }

  private @Nullable EncodedRow before(Task task) {
    DiskKey wrapped = task.id();
    Optional<EncodedRow> present = changed.get(wrapped);
    if (present != null) {
      return present.orElse(null);
    }
    try {
      byte[] value =
          fetched
              .values()
              .computeIfAbsent(
                  wrapped, unused -> Optional.ofNullable(state.store().get(task.key())))
              .orElse(null);
      heldBytes += value == null ? 0 : value.length;
      return value == null ? null : EncodedRow.decode(task.key(), value);
    } catch (CorruptRowException | StoreUnreadableException e) {
      if (task.source() == Source.ALL_REPLICAS) {
        RowKey key = RowKey.parse(task.key());
        unreadable.add(new KeyspaceSlice(key.keyspaceIncarnation(), key.shard()));
        return null;
      }
      throw CapstanException.of(
          Failure.CORRUPT_ROW, "the existing row is unreadable: " + e.getMessage());
    } catch (StoreException e) {
      throw CapstanException.of(
          Failure.REPLICA_FAILED, "the existing row cannot be read now: " + e.getMessage());
    }
  }

  /** Deletes hints by range without reading them, so that corrupt ones are deleted too. */
  private Stored removeHints(RowKey prefix) {
    applyUpdates(); // otherwise they would be written after the deletion
    changes.deleteRange(prefix.toBytes(), prefix.toPrefixEndBytes());
    hints.removed(prefix);
    return new Stored(LastWriteWins.Fate.STORED, false);
  }

  private Stored change(Task task, RowKey key, @Nullable EncodedRow stored) {
    Row row = task.row();
    if (row == null || task.removes() != null) {
      return replace(task, key, stored);
    }
    heldBytes += row.payload().size();
    // Use the write's own time, not the local clock, so that all replicas give the same answer.
    long writtenMillis = LastWriteWins.stamp(row).time().millis();
    if (row.isCrdt() && task.source() != Source.ALL_REPLICAS && !isClosed(key, row)) {
      changed.put(task.id(), Optional.ofNullable(stored));
      updates.computeIfAbsent(task.id(), unused -> new ArrayList<>()).add(task);
      return new Stored(LastWriteWins.Fate.STORED, false);
    }
    Row before = EncodedRow.rowOf(stored);
    boolean hadValue = before != null && before.isLiveAt(writtenMillis);
    Merged merged = LastWriteWins.merge(before, row);
    boolean isChanged = !merged.row().equals(before);
    if (isChanged && isAlreadyPurged(task, key, row, before)) {
      return new Stored(LastWriteWins.Fate.SUPERSEDED, false);
    }
    if (key.kind() == Kind.ROW && state.conflicts().isOn(key.keyspaceIncarnation())) {
      journaled.add(new ConflictJournal.Merge(task.key(), before, row));
    }
    if (isChanged) {
      set(task, key, stored, merged.row());
    }
    return new Stored(merged.fate(), hadValue);
  }

  /** Merges updates by halves, because merging them one by one takes quadratic time. */
  private static @Nullable Row combined(List<Task> tasks) {
    int half = tasks.size() / 2;
    return half == 0
        ? tasks.get(0).row()
        : LastWriteWins.later(
            combined(tasks.subList(0, half)), combined(tasks.subList(half, tasks.size())));
  }

  private void applyUpdates() {
    updates.values().forEach(this::applyUpdates);
    updates.clear();
  }

  private void applyUpdates(List<Task> tasks) {
    Task task = tasks.get(0);
    EncodedRow stored = before(task);
    Row before = EncodedRow.rowOf(stored);
    Row after = requireNonNull(LastWriteWins.later(before, combined(tasks)));
    if (!after.equals(before)) {
      set(task, RowKey.parse(task.key()), stored, after);
    }
  }

  private boolean isClosed(RowKey key, Row row) {
    return key.kind() == Kind.ROW
        && LastWriteWins.stamp(row).time().millis()
            < state.closed().closedMillis(key.keyspaceIncarnation(), key.shard());
  }

  /** Replaces or removes a row, unless it has changed since the caller read it. */
  private Stored replace(Task task, RowKey key, @Nullable EncodedRow stored) {
    if (stored == null || !requireNonNull(task.removes()).test(stored.row())) {
      return new Stored(LastWriteWins.Fate.SUPERSEDED, false);
    }
    set(task, key, stored, task.row());
    return new Stored(LastWriteWins.Fate.STORED, false);
  }

  /**
   * Returns true if the row should be ignored because all replicas have already purged it.
   *
   * @throws CapstanException STAMP_TOO_OLD if the row is older than the purge time, or UNAVAILABLE
   *     if a pending GC round has closed its time
   */
  private boolean isAlreadyPurged(Task task, RowKey key, Row row, @Nullable Row before) {
    long written = LastWriteWins.stamp(row).time().millis();
    if (!isClosed(key, row)
        || task.source() == Source.ALL_REPLICAS
        || (before != null && LastWriteWins.isDeletionOf(row, before))) {
      return false;
    }
    long purged = state.closed().purgedMillis(key.keyspaceIncarnation(), key.shard());
    if (written >= purged) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the row's stamp is in a time range that is being checked for a purge; try again"
              + " shortly");
    }
    if (before == null || isPurgeable(before, purged)) {
      if (isPurgeable(row, purged)) {
        return true;
      }
      if (row.isDeleted()) {
        return false; // other replicas still retain this tombstone
      }
    }
    if (task.source() == Source.WRITE) {
      throw tooOld(purged);
    }
    return false;
  }

  static CapstanException tooOld(long purgedMillis) {
    return CapstanException.of(
        Failure.STAMP_TOO_OLD,
        "the row was written before the keyspace's purge time %d and can no longer be accepted"
            .formatted(purgedMillis));
  }

  /** Returns true if the row was deleted or expired before the purge time. */
  private static boolean isPurgeable(Row row, long purgedMillis) {
    return LastWriteWins.removableFromMillis(row) < purgedMillis;
  }

  /** Adds a key's new row to the batch, or its removal if {@code row} is null. */
  private void set(Task task, RowKey key, @Nullable EncodedRow before, @Nullable Row row) {
    EncodedRow after = overwrite(task, row, before == null ? 0 : before.row().payload().size());
    if (key.kind() == Kind.HINT) {
      hints.changed(key, EncodedRow.rowOf(before), row);
    } else if (key.kind() == Kind.ROW) {
      state.indexes().changed(changes, key, EncodedRow.rowOf(before), row);
      rows.add(new MerkleTrees.Change(key, before, after));
    }
  }

  /** Puts or deletes a key whose present payload has the given size. */
  private @Nullable EncodedRow overwrite(Task task, @Nullable Row row, int payloadBytes) {
    EncodedRow after = row == null ? null : EncodedRow.encode(task.key(), row);
    changed.put(task.id(), Optional.ofNullable(after));
    if (after == null) {
      changes.delete(task.key(), ROW_OVERHEAD_BYTES + payloadBytes);
    } else {
      changes.put(task.key(), after.value());
      changes.shrinks(task.key(), payloadBytes - after.row().payload().size());
    }
    return after;
  }
}
