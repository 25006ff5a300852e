package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.runtime.Timers;
import io.capstan.server.core.TransactionTable;
import io.capstan.server.core.transaction.Claim;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The changes that a replica applied between a {@link ReadView} and the request to confirm it. The
 * queries may be used, by any thread, once the window has {@linkplain #end ended}.
 */
public final class ViewWindow {
  /** Beyond this many keys and index entries, all rows count as changed. */
  private static final int KEYS_MAX = 50_000;

  private final ReadViews readViews;
  private final List<Set<Claim.Key>> keys = new ArrayList<>();
  private final List<List<Intent.Lock>> intents = new ArrayList<>();
  private final List<List<Entry>> entries = new ArrayList<>();
  private final List<AttemptId> decided = new ArrayList<>();
  private int keyCount;
  private boolean hasEntries;
  private boolean allChanged;
  private boolean delayed;
  private long timeMillis;
  private volatile long pauseNanos;

  /**
   * An entry of a secondary index.
   *
   * @param index the id of the index
   * @param key the key of the row, with which the sort key ends
   */
  public record Entry(int keyspace, int index, ByteString sortKey, ByteString key) {}

  /**
   * The effects of one log entry.
   *
   * @param keys the rows that it changed
   * @param intents the locks of its new intents that write a row
   * @param entries the old and the new index entries of the changed rows
   * @param decided the attempts that it committed
   * @param allRows whether any row may have changed, because it moved slices, ingested a file or
   *     changed the set of indexes
   * @param timeMillis the shard time
   */
  record Changes(
      Set<Claim.Key> keys,
      List<Intent.Lock> intents,
      List<Entry> entries,
      List<AttemptId> decided,
      boolean allRows,
      long timeMillis) {
    static Changes ofAllRows(long timeMillis) {
      return new Changes(Set.of(), List.of(), List.of(), List.of(), true, timeMillis);
    }

    static Changes of(
        PendingRows rows, TransactionTable.Changes records, boolean allRows, long timeMillis) {
      Set<Claim.Key> keys = new HashSet<>();
      rows.forEachChanged(key -> keys.add(new Claim.Key(key.keyspaceIncarnation(), key.rest())));
      List<Intent.Lock> intents =
          records.intents().values().stream()
              .flatMap(Optional::stream)
              .flatMap(intent -> intent.getLocksList().stream())
              .filter(lock -> lock.getEffectCase() != Intent.Lock.EffectCase.EFFECT_NOT_SET)
              .toList();
      List<AttemptId> decided =
          records.commits().values().stream()
              .flatMap(Optional::stream)
              .map(CommitRecord::getAttempt)
              .toList();
      return new Changes(
          keys,
          intents,
          rows.indexes().changedEntries(KEYS_MAX),
          decided,
          allRows || rows.indexes().isReconfigured(),
          timeMillis);
    }
  }

  ViewWindow(ReadViews readViews) {
    this.readViews = readViews;
  }

  void add(Changes entry) {
    hasEntries = true;
    timeMillis = entry.timeMillis;
    decided.addAll(entry.decided);
    keyCount += entry.keys.size() + entry.intents.size() + entry.entries.size();
    allChanged = allChanged || entry.allRows || keyCount > KEYS_MAX;
    if (!allChanged) {
      keys.add(entry.keys);
      intents.add(entry.intents);
      entries.add(entry.entries);
    }
  }

  void markDelayed() {
    delayed = true;
  }

  long pauseNanos() {
    return pauseNanos;
  }

  /** Lets a paused replica continue after a time, and keeps recording. */
  public void resumeAfter(Duration pause, Timers timers) {
    pauseNanos = pause.toNanos();
    timers.schedule(pause, () -> readViews.resume(this));
  }

  /** Stops recording, and lets a paused replica continue. Idempotent. */
  public void end() {
    readViews.end(this);
  }

  public boolean hasEntries() {
    return hasEntries;
  }

  /** Returns true if an entry had to wait for the view. */
  public boolean hasDelayed() {
    return delayed;
  }

  public boolean changedAny(Predicate<Claim.Key> rows) {
    return hasNewIntent(lock -> rows.test(Claim.Key.of(lock)))
        || keys.stream().flatMap(Set::stream).anyMatch(rows);
  }

  /** Returns true if a new intent may have one of these locks, with which it writes a row. */
  public boolean hasNewIntent(Predicate<Intent.Lock> locks) {
    return allChanged || intents.stream().flatMap(List::stream).anyMatch(locks);
  }

  /** Returns true if a row may have changed that had or has one of these index entries. */
  public boolean changedAnyEntry(Predicate<Entry> wanted) {
    return allChanged || entries.stream().flatMap(List::stream).anyMatch(wanted);
  }

  public List<AttemptId> decided() {
    return List.copyOf(decided);
  }

  /** Returns the shard time of the last entry, or 0 if there was none. */
  public long timeMillis() {
    return timeMillis;
  }
}
