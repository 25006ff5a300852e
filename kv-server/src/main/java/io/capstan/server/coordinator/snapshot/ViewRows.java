package io.capstan.server.coordinator.snapshot;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.IndexRange;
import io.capstan.limits.Limits;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.log.v1.SnapshotReplyOrBuilder;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.server.coordinator.strong.StrongReads;
import io.capstan.server.core.Effect;
import io.capstan.server.core.IntentEffects;
import io.capstan.server.core.Row;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.strong.apply.ReadView;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.apply.RowReader.KeyedRow;
import io.capstan.server.strong.apply.ViewWindow;
import io.capstan.v1.GetResult;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One read of a view, with the committed intents overlaid on its rows. The reply also says whether
 * the result was current throughout the view's window. Not thread-safe.
 */
final class ViewRows {
  private final Shard shard;
  private final ReadView readView;
  private final SnapshotCommand.Decisions decisions;
  private final SliceRange served;
  private final ShardTime time;
  private final SnapshotReply.Builder reply = SnapshotReply.newBuilder();
  private final Map<Claim.Key, List<CommittedWrite>> committed = new HashMap<>();

  private record CommittedWrite(Intent.Lock lock, CommitRecord commit) {}

  ViewRows(
      Shard shard,
      SliceRange initialSlices,
      ReadView readView,
      SnapshotCommand.Decisions decisions) {
    AppliedRecord applied = readView.applied();
    this.shard = shard;
    this.readView = readView;
    this.decisions = decisions;
    this.served = applied.hasOwnership() ? applied.getOwnership().getServed() : initialSlices;
    this.time = ShardTime.of(applied);
    reply.addAllFloors(applied.getOwnership().getFloorsList());
    if (applied.getIndex() > 0) {
      reply.addFloorsBuilder().setLineage(shard.getLineage()).setIndex(applied.getIndex());
    }
  }

  static boolean isValid(SnapshotReplyOrBuilder reply) {
    return !reply.getChanged() && reply.getUnknownPrimariesCount() == 0;
  }

  SnapshotReply get(List<SnapshotCommand.Key> keys) {
    Set<Claim.Key> claimed = new HashSet<>();
    for (SnapshotCommand.Key key : keys) {
      requireServed(
          key.getSlice() == Steps.PINNED_SLICE || SliceRanges.contains(served, key.getSlice()));
      claimed.add(new Claim.Key(key.getKeyspaceIncarnation(), key.getKey()));
    }
    validate(claimed::contains);
    long bytes = 0;
    for (int i = 0; i < keys.size() && isValid(reply); i++) {
      SnapshotCommand.Key key = keys.get(i);
      Row row = current(new Claim.Key(key.getKeyspaceIncarnation(), key.getKey()));
      GetResult result =
          row == null ? GetResult.getDefaultInstance() : found(row, key.getOmitValue());
      bytes += result.getValue().size();
      Limits.checkBatchAnswer(bytes);
      reply.addRows(result);
    }
    return reply.build();
  }

  SnapshotReply scan(SnapshotCommand.Range range) {
    requireServed(range.getPinned() || SliceRanges.contains(served, range.getSlices()));
    int keyspace = range.getKeyspaceIncarnation();
    Predicate<ByteString> inSlices = SliceRanges.keyFilter(range.getSlices(), range.getHashTags());
    var limit =
        new RowReader.ScanLimit(range.getRowsMax(), range.getBytesMax(), range.getKeysOnly());
    if (range.hasQuery()) {
      IndexQuery query = range.getQuery();
      IndexRange sortKeys = IndexRange.of(range.getIndex(), query);
      ByteString tag = query.hasTag() ? query.getTag() : null;
      return query(range, new RowReader.IndexScan(keyspace, sortKeys, tag, inSlices), limit);
    }
    RowReader.Page stored =
        readView.scan(
            new RowReader.ScanRange(
                keyspace,
                ByteString.EMPTY,
                range.getKeys().getStart(),
                range.getKeys().getEnd(),
                range.getReverse() ? ScanOrder.REVERSE : ScanOrder.FORWARD,
                inSlices),
            limit);
    Comparator<ByteString> order = MergedScan.order(range);
    ByteString next = stored.next();
    validate(row ->
        row.keyspace() == keyspace
            && KeyRanges.contains(range.getKeys(), row.key())
            && (next == null || order.compare(row.key(), next) < 0)
            && inSlices.test(row.key()));
    if (isValid(reply)) {
      List<Map.Entry<ByteString, KeyedRow>> rows = new ArrayList<>();
      stored.rows().forEach(row -> rows.add(Map.entry(row.key(), row)));
      if (!committed.isEmpty()) {
        rows.removeIf(row -> committed.containsKey(new Claim.Key(keyspace, row.getKey())));
        committedRows().forEach(row -> rows.add(Map.entry(row.key(), row)));
        rows.sort(Map.Entry.comparingByKey(order));
      }
      reply.setPage(page(range, rows, next == null ? ByteString.EMPTY : next));
    }
    return reply.build();
  }

  /** Reads a page of an index, in which committed intents have no entries yet (indexes.md R36). */
  private SnapshotReply query(
      SnapshotCommand.Range range, RowReader.IndexScan scan, RowReader.ScanLimit limit) {
    RowReader.IndexPage stored = readView.query(scan, limit);
    ByteString last = stored.last();
    IndexMatches matches = new IndexMatches(scan, last);
    Map<Claim.Key, RowReader.IndexedRow> found = new HashMap<>();
    stored
        .rows()
        .forEach(row -> found.put(new Claim.Key(scan.keyspaceIncarnation(), row.key()), row));
    Predicate<Intent.Lock> matters =
        lock -> found.containsKey(keyOf(lock)) || matches.mayAdd(lock, time.millis());
    examineIntents(matters);
    ViewWindow window = readView.window();
    markChanged(
        window.changedAny(row -> found.containsKey(row) || committed.containsKey(row))
            || window.changedAnyEntry(matches::covers)
            || window.hasNewIntent(matters));
    if (isValid(reply)) {
      IndexRange sortKeys = scan.range();
      SortedMap<ByteString, KeyedRow> rows = new TreeMap<>(sortKeys.order());
      found.keySet().removeAll(committed.keySet());
      found
          .values()
          .forEach(row ->
              rows.put(sortKeys.position(row.sortKey()), new KeyedRow(row.key(), row.row())));
      for (KeyedRow row : committedRows()) {
        matches
            .sortKey(row.key(), row.row().payload())
            .ifPresent(sortKey -> rows.put(sortKeys.position(sortKey), row));
      }
      reply.setPage(
          page(range, rows.entrySet(), last == null ? ByteString.EMPTY : sortKeys.position(last)));
    }
    return reply.build();
  }

  /** Validates all rows, for reads that are not known yet. */
  SnapshotReply all(SliceRange slices) {
    requireServed(SliceRanges.contains(served, slices));
    validate(row -> true);
    markChanged(readView.window().hasEntries());
    return reply.build();
  }

  /** Returns the first of the rows, which are sorted by key, or by position in a query. */
  private ScanResult page(
      SnapshotCommand.Range range,
      Iterable<Map.Entry<ByteString, KeyedRow>> rows,
      ByteString next) {
    ScanResult.Builder page = ScanResult.newBuilder();
    long bytes = 0;
    ByteString position = ByteString.EMPTY;
    for (Map.Entry<ByteString, KeyedRow> row : rows) {
      if (page.getRowsCount() == range.getRowsMax() || bytes >= range.getBytesMax()) {
        return page.setNext(range.hasQuery() ? position : row.getKey()).build();
      }
      position = range.hasQuery() ? row.getKey() : ByteString.EMPTY;
      ByteString key = row.getValue().key();
      GetResult found = found(row.getValue().row(), range.getKeysOnly());
      page.addRows(
          ScanResult.Row.newBuilder()
              .setKey(key)
              .setPosition(position)
              .setValue(found.getValue())
              .setVersion(found.getVersion())
              .setExpiresAtMillis(found.getExpiresAtMillis()));
      bytes += key.size() + found.getValue().size();
    }
    return page.setNext(next).build();
  }

  /** Checks the window and the intents for the given rows, and collects their committed writes. */
  private void validate(Predicate<Claim.Key> rows) {
    markChanged(readView.window().changedAny(rows));
    examineIntents(lock -> rows.test(keyOf(lock)));
  }

  private void examineIntents(Predicate<Intent.Lock> locks) {
    Set<AttemptId> unknown = new HashSet<>(decisions.getUnknownList());
    Map<AttemptId, CommitRecord> commits = new HashMap<>();
    decisions.getCommitsList().forEach(commit -> commits.put(commit.getAttempt(), commit));
    for (Intent intent : readView.intents()) {
      AttemptId attempt = intent.getAttempt();
      // With combined increments, a row's later locks replace the one that matters (R43).
      Set<Claim.Key> rows = new HashSet<>();
      for (Intent.Lock lock : intent.getLocksList()) {
        if (rows.contains(keyOf(lock)) || locks.test(lock)) {
          rows.add(keyOf(lock));
          examine(intent, lock, commits.get(attempt), unknown.contains(attempt));
        }
      }
    }
  }

  private void examine(
      Intent intent, Intent.Lock lock, @Nullable CommitRecord commit, boolean unknown) {
    boolean writes = lock.getEffectCase() != Intent.Lock.EffectCase.EFFECT_NOT_SET;
    if (commit == null) {
      // No reader may see a validated row expire before the commit point.
      markChanged(lock.getReadExpiryMillis() != 0 && lock.getReadExpiryMillis() <= time.millis());
      if (writes && unknown) {
        reply.addUnknownPrimaries(intent.getAttempt().getPrimary());
      }
    } else if (writes
        && commit.getIntentsList().stream()
            .anyMatch(named ->
                named.getShard() == shard.getId() && named.getIndex() == intent.getIndex())) {
      committed
          .computeIfAbsent(keyOf(lock), key -> new ArrayList<>())
          .add(new CommittedWrite(lock, commit));
    }
  }

  private static Claim.Key keyOf(Intent.Lock lock) {
    return new Claim.Key(lock.getKeyspaceIncarnation(), lock.getKey());
  }

  /** Returns the live rows that the committed writes leave. */
  private List<KeyedRow> committedRows() {
    List<KeyedRow> rows = new ArrayList<>();
    for (Claim.Key key : committed.keySet()) {
      Row row = current(key);
      if (row != null) {
        rows.add(new KeyedRow(key.key(), row));
      }
    }
    return rows;
  }

  private @Nullable Row current(Claim.Key key) {
    Row row = readView.get(key.keyspace(), key.key());
    for (CommittedWrite write : committed.getOrDefault(key, List.of())) {
      Effect effect = IntentEffects.of(write.lock, row, write.commit, time);
      if (!(effect instanceof Effect.None)) {
        row = effect instanceof Effect.Store stored ? stored.row() : null;
      }
    }
    return row != null && row.isLiveAt(time.millis()) ? row : null;
  }

  private GetResult found(Row row, boolean omitValue) {
    markChanged(!row.isLiveAt(readView.window().timeMillis()));
    GetResult result = StrongReads.found(time.withWallExpiry(row));
    return omitValue ? result.toBuilder().clearValue().build() : result;
  }

  private void markChanged(boolean changed) {
    if (changed) {
      reply.setChanged(true);
    }
  }

  private void requireServed(boolean isServed) {
    if (!isServed) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the rows are migrating to or from shard %d; try again".formatted(shard.getId()));
    }
  }
}
