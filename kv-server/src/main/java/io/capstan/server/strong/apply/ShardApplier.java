package io.capstan.server.strong.apply;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.FeedHead;
import io.capstan.log.v1.Fence;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.LoadStep;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.SessionKey;
import io.capstan.server.core.ShardState;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.TransactionTable;
import io.capstan.server.core.feed.FeedView;
import io.capstan.server.core.history.History;
import io.capstan.server.core.history.HistoryView;
import io.capstan.server.log.Admission;
import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.v1.LoadFile;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a STRONG shard replica. It decodes an entry, runs its commands through
 * {@link ShardState}, and writes the rows, the deduplication table and the {@link AppliedRecord} in
 * one atomic batch.
 *
 * <p>The store is therefore always at an entry boundary, even after a crash loses unflushed writes,
 * and log replay resumes from there. Sessions are mirrored in memory, and each modified session is
 * written once per entry.
 *
 * <p>A rejected command produces an outcome, not an exception. An exception means that the replica
 * must stop: the store contains nothing of the entry but the in-memory mirror may, so only {@link
 * #restore} may be called afterward.
 *
 * <p>Thread safety: positions, counts, ownership, snapshots and the change listener are accessible
 * from any thread. Everything else must be called by one thread at a time.
 */
public final class ShardApplier implements LogApplier {
  private static final PageLimit RESTORE_PAGE = new PageLimit(1000, 4 << 20);

  private final RowStore store;
  private final ShardKeys keys;
  private final byte[] appliedKey;
  private final DigestMarks marks;
  private final SideloadedFiles files;
  private final ShardIndexes indexes;
  private final ChangeWaiters waiters = new ChangeWaiters();
  private final PendingTransactions transactions = new PendingTransactions();
  private final Map<Integer, FeedHead> feeds = new ConcurrentSkipListMap<>();
  private ShardState state = new ShardState();
  private ExpiryIndex expiries;
  private Health health = Health.NOT_RESTORED;
  private volatile LogPosition position = LogPosition.NOTHING;
  private volatile LogPosition recorded = LogPosition.NOTHING;
  private volatile int sessions;
  private volatile Set<Integer> dropped = Set.of();
  private volatile @Nullable OwnershipRecord ownership;
  private volatile @Nullable Consumer<RowKey> changeListener;
  private volatile Map<Integer, Long> endedLoads = Map.of();
  private volatile Map<Integer, Fence> fences = Map.of();
  private volatile boolean complete;
  private volatile boolean expiryBacklog;
  // Forces a flush before the first entry: the on-disk complete flag may still be set if clearing
  // it was never flushed.
  private boolean flushedSinceRestore;
  // These two fields are in wall-clock time.
  private volatile long timeMillis;
  private volatile ShardTime publishedTime = ShardTime.ZERO;
  private volatile long expiryMillis = ExpiryIndex.NEVER;
  private final LongAdder entries = new LongAdder();
  private final LongAdder expiredLeases = new LongAdder();
  private final LongAdder expiredRows = new LongAdder();

  private enum Health {
    NOT_RESTORED,
    RUNNING,
    // The in-memory mirror may be ahead of the store.
    FAILED
  }

  public ShardApplier(RowStore store, ShardKeys keys, DigestMarks marks) {
    this(store, keys, marks, SideloadedFiles.none());
  }

  public ShardApplier(RowStore store, ShardKeys keys, DigestMarks marks, SideloadedFiles files) {
    this.files = files;
    this.store = store;
    this.keys = keys;
    this.appliedKey = keys.applied().toBytes();
    this.marks = marks;
    this.indexes = new ShardIndexes(keys);
    this.expiries = ExpiryIndex.empty(keys);
  }

  @Override
  public String name() {
    return "shard " + keys.shard();
  }

  @Override
  public LogPosition restore() {
    health = Health.NOT_RESTORED;
    flushedSinceRestore = false;
    try (RowStore.View view = store.snapshot()) {
      Optional<AppliedRecord> row = AppliedRecords.read(view, keys);
      state = row.map(ShardState::fromRecord).orElseGet(ShardState::new);
      restoreSessions(view);
      restoreKeyspaces(view);
      TransactionRecords.read(view, keys, state.transactions()::add, state.transactions()::add);
      expiries = ExpiryIndex.of(view, keys);
      indexes.restore(view);
      recorded = row.map(AppliedRecords::position).orElse(LogPosition.NOTHING);
      complete = row.map(AppliedRecord::getComplete).orElse(false);
    }
    ownership = state.ownership();
    transactions.restored(state.transactions(), recorded.index());
    publishEndedLoads();
    fences = state.fences().byKeyspace();
    feeds.clear();
    feeds.putAll(state.feeds().heads());
    position = recorded;
    sessions = state.sessionCount();
    dropped = state.droppedKeyspaces();
    publishTimes();
    health = Health.RUNNING;
    return position;
  }

  @Override
  public ShardApplied apply(LogPosition at, ByteBuffer entry) {
    requireRunning(at);
    health = Health.FAILED;
    if (!flushedSinceRestore) {
      if (complete) {
        record(false);
      }
      store.flush(); // the cleared flag must be durable before the entry is visible
      complete = false;
      flushedSinceRestore = true;
    }
    ShardEntry commands = EntryCodec.decode(entry);
    transactions.readViews().applying(at.term());
    if (commands.getHasFiles()) {
      ingestFiles(commands);
    }
    PendingRows rows = new PendingRows(store, keys, expiries, indexes, commands.getRepeatsExpiry());
    List<WriteOutcome> outcomes = state.apply(commands, at.index(), rows);
    if (state.droppedCount() != dropped.size()) {
      // publish first, so that readers see the drop rather than missing rows
      dropped = state.droppedKeyspaces();
    }
    RowStore.Batch written = write(rows, at);
    rows.indexes().publish();
    // Published after the write, because a target may serve only complete rows. A source deletes
    // rows only in later entries.
    ownership = state.ownership();
    Consumer<RowKey> listener = changeListener;
    if (listener != null) {
      rows.forEachChanged(listener);
    }
    health = Health.RUNNING;
    recorded = at;
    position = at;
    sessions = state.sessionCount();
    publishTimes();
    expiryBacklog = expiryMillis <= timeMillis && written.hasDeletes();
    entries.increment();
    expiredRows.add(rows.expiredRows());
    publishCommands(commands, at);
    state.added().values().forEach(added -> expiredLeases.add(added.expiredLeases()));
    state.added().forEach(waiters::changed);
    state.addedToFeeds().forEach(this::publishFeed);
    return new ShardApplied(outcomes, at);
  }

  /**
   * Ingests an entry's files before anything else. A crash or a snapshot can separate them from the
   * entry's batch, and the rest of the entry must see the same rows when it is replayed.
   */
  private void ingestFiles(ShardEntry entry) {
    for (Command command : entry.getCommandsList()) {
      LoadStep step = command.getLoad();
      if (step.hasIngest() && state.acceptFile(command)) {
        long millis = state.time().millis();
        expiries.checksums().forget(command.getKeyspaceIncarnation());
        indexes.rewind(store, command.getKeyspaceIncarnation(), step.getIngest().getFirstKey());
        transactions
            .readViews()
            .write(
                () -> ViewWindow.Changes.ofAllRows(millis),
                () -> files.ingest(store, step, millis));
        if (step.getIngest().hasEarliestExpiryMillis()) {
          expiries.add(
              command.getKeyspaceIncarnation(), step.getIngest().getEarliestExpiryMillis());
        }
      }
    }
  }

  @Override
  public Admission admit(long index, ByteBuffer entry, Supplier<String> leader) {
    for (LoadFile file : EntryCodec.files(entry)) {
      Admission admission =
          index <= position.index() || hasEnded(file)
              ? Admission.READY
              : files.require(file, leader.get());
      if (admission != Admission.READY) {
        return admission;
      }
    }
    return Admission.READY;
  }

  /**
   * Returns true if the store has an entry after which no file of this load is ingested.
   * Thread-safe.
   */
  public boolean hasEnded(LoadFile file) {
    return file.getLoad() <= endedLoads.getOrDefault(file.getKeyspaceIncarnation(), 0L);
  }

  private void publishEndedLoads() {
    Map<Integer, Long> ended = state.loads().ended();
    state.droppedKeyspaces().forEach(keyspace -> ended.put(keyspace, Long.MAX_VALUE));
    endedLoads = ended;
  }

  /**
   * Advances past a Raft-internal entry.
   *
   * <p>The new position is held in memory and is persisted by the next {@link #apply}. After a
   * crash the entry is replayed, so the log must not be purged up to it; see {@link #recorded}.
   */
  @Override
  public void advance(LogPosition to) {
    requireRunning(to);
    position = to;
  }

  /**
   * Moves the rows to a later position, from which the log continues after a recovery. Raises the
   * versions, and the revisions of these keyspaces, in the same atomic write.
   */
  public void moveTo(LogPosition later, Collection<Integer> historyKeyspaces, long wallMillis) {
    ShardEntry raise = state.skipTo(position.index(), later.index(), historyKeyspaces, wallMillis);
    var unused = apply(later, ByteBuffer.wrap(EntryCodec.encode(raise)));
    store.flush();
  }

  @Override
  public void complete() {
    record(true);
  }

  @Override
  public boolean isComplete() {
    return complete;
  }

  /** Sets the complete flag in the stored applied record, if the record exists. */
  private void record(boolean nowComplete) {
    try (RowStore.View view = store.snapshot()) {

      AppliedRecords.read(view, keys)
          .map(row -> row.toBuilder().setComplete(nowComplete).build())
          .ifPresent(row ->
              store.write(
                  new RowStore.Batch().put(appliedKey, RecordCodec.encode(appliedKey, row))));
    }
  }

  /** Returns the position of the last entry whose effects are visible to reads. */
  public LogPosition position() {
    return position;
  }

  @Override
  public LogPosition flushed() {
    try {
      return AppliedRecords.read(store::getFlushed, keys)
          .map(AppliedRecords::position)
          .orElse(LogPosition.NOTHING);
    } catch (StoreException | StoreClosedException e) {
      return LogPosition.NOTHING; // A forced flush advances the position, or reports the failure.
    }
  }

  @Override
  public LogPosition recorded() {
    return recorded;
  }

  /**
   * Returns true if this replica has applied the keyspace's drop. This becomes true before any row
   * is deleted, so reads that finished before a false result are unaffected by the drop.
   */
  public boolean hasDropped(int keyspaceIncarnation) {
    return dropped.contains(keyspaceIncarnation);
  }

  /**
   * Returns true if a row, lease or record may have expired by the given clock or by shard time.
   * Only applying another entry removes it.
   */
  public boolean expiryDue(long clockMillis) {
    return expiryMillis <= Math.max(clockMillis, timeMillis);
  }

  /** Returns true if the last entry deleted data and left expired data for the next one. */
  public boolean hasExpiryBacklog() {
    return expiryBacklog;
  }

  /** Returns how far shard time is ahead of a clock, or 0. */
  public long timeAheadMillis(long clockMillis) {
    return Math.max(0, timeMillis - clockMillis);
  }

  /** Converts a shard time to wall-clock time. Thread-safe. */
  public long toWall(long shardMillis) {
    return publishedTime.toWall(shardMillis);
  }

  /** See {@link RowReader#ownership}. */
  public @Nullable OwnershipRecord ownership() {
    return ownership;
  }

  /** Sets the listener for changed rows and idempotency records, called once they are readable. */
  public void setChangeListener(@Nullable Consumer<RowKey> listener) {
    changeListener = listener;
  }

  /** Returns a view of the store for bulk reads, which the caller must close. */
  public RowStore.View snapshot() {
    return store.uncachedSnapshot();
  }

  public PendingTransactions transactions() {
    return transactions;
  }

  /** Returns the current heads of the change feeds, by keyspace. Thread-safe. */
  public Map<Integer, FeedHead> feeds() {
    return Collections.unmodifiableMap(feeds);
  }

  /** Returns the current heads of the secondary indexes, by keyspace. Thread-safe. */
  public Map<Integer, IndexHead> indexes() {
    return indexes.heads();
  }

  /** Returns the fences by keyspace, which may include dropped ones. Thread-safe. */
  public Map<Integer, Fence> fences() {
    return fences;
  }

  private void publishFeed(int keyspace, History.Added added) {
    feeds.put(keyspace, Objects.requireNonNull(state.feeds().heads().get(keyspace)));
    waiters.changed(keyspace, added);
  }

  /** Removes a dropped keyspace's feed and wakes its readers, which then get KEYSPACE_GONE. */
  private void retireFeedIfDropped(int keyspace) {
    FeedHead head = dropped.contains(keyspace) ? feeds.remove(keyspace) : null;
    if (head != null) {
      long end = head.getEnd();
      waiters.changed(keyspace, new History.Added(end, end, List.of(), false, true, 0));
    }
  }

  public ChangeWaiters waiters() {
    return waiters;
  }

  @Override
  public boolean isWatched() {
    return waiters.count() > 0;
  }

  /** Returns the number of client sessions in the deduplication table. */
  public int sessions() {
    return sessions;
  }

  /** Returns the number of entries applied since this replica was opened. */
  public long entryCount() {
    return entries.sum();
  }

  /** Returns the number of leases that have expired since this replica was opened. */
  public long expiredLeases() {
    return expiredLeases.sum();
  }

  /** Returns the number of expired rows deleted since this replica was opened. */
  public long expiredRows() {
    return expiredRows.sum();
  }

  private void publishTimes() {
    ShardTime time = state.time();
    publishedTime = time;
    timeMillis = time.toWall(time.millis());
    expiryMillis = Math.min(time.toWall(expiries.earliestMillis()), state.dueMillis());
  }

  private void requireRunning(LogPosition next) {
    if (health != Health.RUNNING) {
      throw new IllegalStateException(
          "shard "
              + keys.shard()
              + " cannot continue from "
              + position
              + ": its state is "
              + health);
    }
    if (next.index() <= position.index()) {
      throw new IllegalStateException(
          "shard "
              + keys.shard()
              + " is at "
              + position
              + " and cannot apply the out-of-order entry "
              + next);
    }
  }

  private RowStore.Batch write(PendingRows rows, LogPosition at) {
    RowStore.Batch batch = batch(rows, at);
    TransactionTable.Changes changes = state.transactions().takeChanges();
    TransactionRecords.addTo(batch, keys, changes);
    if (rows.removesRows() || !Objects.equals(ownership, state.ownership())) {
      transactions.removing(at.index());
    }
    transactions
        .readViews()
        .write(
            () -> ViewWindow.Changes.of(rows, changes, movesSlices(), state.time().millis()),
            () ->
                transactions.publish(
                    changes, state.transactions().lastIntent(), () -> store.write(batch)));
    return batch;
  }

  private boolean movesSlices() {
    OwnershipRecord before = ownership;
    OwnershipRecord after = state.ownership();
    return after != null && (before == null || !before.getServed().equals(after.getServed()));
  }

  private RowStore.Batch batch(PendingRows rows, LogPosition at) {
    RowStore.Batch batch = new RowStore.Batch();
    rows.addTo(batch);
    state.takeSessionChanges((session, row) -> addSession(session, row, batch));
    AppliedRecord applied = state.toRecord(at.term(), at.index());
    return batch.put(appliedKey, RecordCodec.encode(appliedKey, applied));
  }

  private void addSession(SessionKey session, Optional<SessionRecord> row, RowStore.Batch batch) {
    byte[] key = keys.session(session).toBytes();
    if (row.isPresent()) {
      batch.put(key, RecordCodec.encode(key, row.get()));
    } else {
      batch.delete(key);
    }
  }

  private void publishCommands(ShardEntry entry, LogPosition at) {
    for (Command command : entry.getCommandsList()) {
      if (command.hasMark()) {
        marks.passed(command.getMark(), at);
      } else if (command.hasFenceWrites()) {
        fences = state.fences().byKeyspace();
      } else if (command.hasLoad() || command.hasDropKeyspace()) {
        publishEndedLoads();
        retireFeedIfDropped(command.getKeyspaceIncarnation());
      }
    }
  }

  private void restoreKeyspaces(RowStore.View view) {
    for (int keyspace : StoredKeyspaces.of(view, RowKey.Kind.HISTORY)) {
      state.restoreHistory(
          keyspace, HistoryView.of(new StoredRecords(view, keys, keyspace)).head());
    }
    for (int keyspace : StoredKeyspaces.of(view, RowKey.Kind.IDEMPOTENCY)) {
      state.restoreIdempotency(keyspace, new StoredRecords(view, keys.idempotency(keyspace)));
    }
    for (int keyspace : StoredKeyspaces.of(view, RowKey.Kind.FEED)) {
      FeedHead head = FeedView.of(new StoredRecords(view, keys.feed(keyspace))).head();
      if (head.hasConfig()) {
        state.feeds().restore(keyspace, head);
      }
    }
  }

  private void restoreSessions(RowStore.View view) {
    view.entries(keys.sessions(), RESTORE_PAGE).forEach(this::restoreSession);
  }

  private void restoreSession(Entry row) {
    state.restoreSession(
        ShardKeys.sessionOf(row.key()),
        RecordCodec.decode(row.key(), row.value(), SessionRecord.parser()));
  }
}
