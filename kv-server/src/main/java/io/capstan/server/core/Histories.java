package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.HistoryCommand;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.Budget;
import io.capstan.server.core.history.History;
import io.capstan.v1.KeyRange;
import io.capstan.version.LogVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The state machine for a shard's keyspaces with history. Each change is written both to the
 * history and to the plain rows. Confined to the apply thread.
 */
final class Histories {
  private final Map<Integer, HistoryHead> heads = new TreeMap<>(Integer::compareUnsigned);

  // The histories touched by the entry being applied.
  private final Map<Integer, History> open = new HashMap<>();
  private Budget budget = new Budget();
  private long timeMillis;
  private boolean sparseIndex;

  void restore(int keyspace, HistoryHead head) {
    heads.put(keyspace, head);
  }

  /** Returns the lease time at which maintenance is next due, or {@link Long#MAX_VALUE}. */
  long dueMillis() {
    long due = Long.MAX_VALUE;
    for (HistoryHead head : heads.values()) {
      due = Math.min(due, History.dueMillis(head));
    }
    return due;
  }

  /** Returns whether a lease may exist. */
  boolean hasLeases() {
    for (HistoryHead head : heads.values()) {
      if (head.getLeasesDueMillis() != 0) {
        return true;
      }
    }
    return false;
  }

  /** Returns true if the last entry made a bulk deletion, which may have taken seconds. */
  boolean stalled() {
    for (HistoryHead head : heads.values()) {
      if (head.getStalled()) {
        return true;
      }
    }
    return false;
  }

  long highestRevision() {
    return heads.values().stream().mapToLong(HistoryHead::getRevision).max().orElse(0);
  }

  void raiseRevision(int keyspace, long floor, MutableRows rows) {
    history(keyspace, rows).raiseRevision(floor);
  }

  /** Begins an entry at the given lease time ({@link ShardTime}) and runs any due maintenance. */
  void begin(long leaseTimeMillis, long index, boolean format3, MutableRows rows) {
    sparseIndex = format3;
    timeMillis = leaseTimeMillis;
    budget = new Budget();
    heads.forEach((keyspace, head) -> {
      if (head.getStalled() || History.dueMillis(head) <= leaseTimeMillis) {
        history(keyspace, rows).expireLeases(latest(keyspace, new LogVersion(index, 0), rows));
      }
    });
  }

  /** Finishes an entry and returns the revisions that it added, by keyspace. */
  Map<Integer, History.Added> finish() {
    if (open.isEmpty()) {
      return Map.of();
    }
    Map<Integer, History.Added> added = new HashMap<>();
    open.forEach((keyspace, history) -> {
      heads.put(keyspace, history.finish());
      added.put(keyspace, history.added());
    });
    open.clear();
    return Collections.unmodifiableMap(added);
  }

  void drop(int keyspace) {
    heads.remove(keyspace);
    open.remove(keyspace);
  }

  /** Applies one command. A range delete removes at most {@code rangeRowsMax} rows. */
  WriteOutcome apply(
      HistoryCommand command, int keyspace, LogVersion at, int rangeRowsMax, MutableRows rows) {
    History history = history(keyspace, rows);
    if (history.mustPostpone(command)) {
      return Outcomes.refused(
          Failure.OVERLOADED, "a concurrent request is deleting many rows; try again");
    }
    history.keep(command.getRetention());
    History.LatestValues latest = latest(keyspace, at, rows);
    return switch (command.getKindCase()) {
      case REQUEST -> request(history, command, at, latest);
      case WRITE -> {
        Write write = command.getWrite();
        Row current = Transition.readsCurrent(write) ? rows.get(keyspace, write.getKey()) : null;
        AppliedWrite applied = Transition.apply(write, current, at, timeMillis);
        history.apply(writes(List.of(write), Map.of(write.getKey(), applied.effect())), latest);
        yield applied.outcome();
      }
      case BATCH -> {
        BatchApplied applied =
            Transition.applyBatch(
                command.getBatch(), key -> rows.get(keyspace, key), at, timeMillis);
        history.apply(writes(command.getBatch().getWritesList(), applied.effects()), latest);
        yield applied.outcome();
      }
      case DELETE_RANGE -> deleteRange(history, command.getDeleteRange(), rangeRowsMax, latest);
      case KIND_NOT_SET -> throw new UnknownCommandException("unknown kind of history command");
    };
  }

  private static WriteOutcome request(
      History history, HistoryCommand command, LogVersion at, History.LatestValues latest) {
    long freshId = SessionTable.idOf(at.index(), at.position());
    try {
      return Outcomes.DONE.toBuilder()
          .setHistory(history.apply(command.getRequest(), freshId, latest))
          .build();
    } catch (CapstanException refusal) {
      return Outcomes.refused(refusal.failure(), refusal.error().getMessage());
    }
  }

  /** Converts effects to history writes. A write that keeps the expiry keeps the lease. */
  private static List<History.Write> writes(
      List<Write> requested, Map<ByteString, Effect> effects) {
    Set<ByteString> keepingLease =
        requested.stream()
            .filter(write -> write.hasIncrement() || write.getKeepExpiry())
            .map(Write::getKey)
            .collect(Collectors.toSet());
    List<History.Write> writes = new ArrayList<>(effects.size());
    effects.forEach((key, effect) -> {
      if (effect instanceof Effect.Store store) {
        writes.add(new History.Write(key, store.row().payload(), keepingLease.contains(key)));
      } else if (effect instanceof Effect.Remove) {
        writes.add(new History.Write(key, null, false));
      }
    });
    return writes;
  }

  private static WriteOutcome deleteRange(
      History history, DeleteRange range, int rowsMax, History.LatestValues latest) {
    List<ByteString> keys = history.keys(keys(range), rowsMax + 1);
    List<History.Write> deletes =
        keys.stream().limit(rowsMax).map(key -> new History.Write(key, null, false)).toList();
    history.apply(deletes, latest);
    return Outcomes.DONE.toBuilder()
        .setNumber(deletes.size())
        .setNext(keys.size() > rowsMax ? keys.get(rowsMax) : ByteString.EMPTY)
        .build();
  }

  private static KeyRange keys(DeleteRange range) {
    KeyRange.Builder keys = KeyRanges.prefix(range.getPrefix()).toBuilder();
    if (KeyRanges.ORDER.compare(range.getStart(), keys.getStart()) > 0) {
      keys.setStart(range.getStart());
    }
    ByteString end = range.getEnd();
    if (!end.isEmpty()
        && (keys.getEnd().isEmpty() || KeyRanges.ORDER.compare(end, keys.getEnd()) < 0)) {
      keys.setEnd(end);
    }
    return keys.build();
  }

  private History history(int keyspace, MutableRows rows) {
    return open.computeIfAbsent(
        keyspace,
        unused ->
            new History(
                rows.history(keyspace), heads.get(keyspace), timeMillis, budget, sparseIndex));
  }

  private static History.LatestValues latest(int keyspace, LogVersion at, MutableRows rows) {
    return (key, value) ->
        rows.change(
            keyspace, key, value == null ? Effect.REMOVE : new Effect.Store(Row.of(at, value)));
  }
}
