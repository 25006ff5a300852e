package io.capstan.server.core.crdt;

import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.log.v1.IdRange;
import io.capstan.server.core.Row;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The observed-remove set that stores siblings, set elements and map fields (Shapiro et al.,
 * <em>Conflict-free Replicated Data Types</em>, 2011). An update is itself a small state (Almeida,
 * Shoker and Baquero, <em>Delta State Replicated Data Types</em>, 2018).
 *
 * <p>Each entry has a unique id, and the state remembers the ids of removed entries. A writer draws
 * the ids for a key in sequence, so its removed ids form one range however many there are.
 */
public final class Entries {
  /** The number of ranges, beyond one per entry, that are not worth a fold. */
  private static final int SPARE_RANGES = 4;

  private Entries() {}

  /** Returns the update that adds an entry and removes the entries that it replaces. */
  public static CrdtState addition(CrdtEntry entry, Collection<Long> replaced) {
    return removal(replaced, millis(entry)).toBuilder().addEntries(entry).build();
  }

  /** Returns the update that removes entries, or the part rows that have these ids. */
  public static CrdtState removal(Collection<Long> ids, long millis) {
    return CrdtState.newBuilder()
        .setUpdatedMillis(millis)
        .addAllRemoved(IdRanges.union(ids.stream().map(id -> IdRanges.of(id, id, millis)).toList()))
        .build();
  }

  /**
   * Returns the update that removes the entries that expired before a time. It has no time of its
   * own, so replicas that apply it reach the same state, and an old state stays old.
   */
  public static CrdtState expiration(CrdtState state, long beforeMillis) {
    List<IdRange> expired =
        state.getEntriesList().stream()
            .filter(entry ->
                entry.getExpiresAtMillis() != 0 && entry.getExpiresAtMillis() <= beforeMillis)
            .map(entry -> IdRanges.of(entry.getId(), entry.getId(), entry.getExpiresAtMillis()))
            .toList();
    return CrdtState.newBuilder().addAllRemoved(IdRanges.union(expired)).build();
  }

  static CrdtState since(CrdtState state, long millis) {
    CrdtState.Builder recent = CrdtState.newBuilder();
    state.getEntriesList().stream()
        .filter(entry -> millis(entry) >= millis)
        .forEach(recent::addEntries);
    state.getRemovedList().stream()
        .filter(range -> range.getRemovedMillis() >= millis)
        .forEach(recent::addRemoved);
    return recent.build();
  }

  /**
   * Returns the state without its expired entries and removed ids from before the horizon.
   *
   * @param state a state that includes every update before the horizon
   */
  public static CrdtState folded(CrdtState state, long horizonMillis) {
    CrdtState.Builder kept = state.toBuilder().clearEntries().setHorizonMillis(horizonMillis);
    state.getEntriesList().stream()
        .filter(entry -> row(entry).isLiveAt(horizonMillis))
        .forEach(kept::addEntries);
    return CrdtRows.merge(state, kept.build());
  }

  public static boolean isRemoved(CrdtState state, long id) {
    return IdRanges.contain(state.getRemovedList(), id);
  }

  /** Returns the part row that a client of release 2 would have written for an entry. */
  public static Row row(CrdtEntry entry) {
    return new Row(0, entry.getExpiresAtMillis(), stamp(entry), entry.getValue());
  }

  static CrdtState.Builder merge(CrdtState a, CrdtState b) {
    long horizon = Math.max(a.getHorizonMillis(), b.getHorizonMillis());
    // The state with the later horizon already reflects all older removals.
    List<IdRange> removed =
        IdRanges.union(
            Stream.concat(a.getRemovedList().stream(), b.getRemovedList().stream())
                .filter(range -> range.getRemovedMillis() >= horizon)
                .toList());
    List<IdRange> widened = new ArrayList<>(removed);
    CrdtState.Builder merged = CrdtState.newBuilder().setHorizonMillis(horizon);
    for (CrdtEntry entry : survivors(a, b)) {
      if (IdRanges.contain(removed, entry.getId())) {
        widened.add(IdRanges.of(entry.getId() - entry.getSpan() + 1, entry.getId(), millis(entry)));
      } else {
        merged.addEntries(entry);
      }
    }
    return merged.addAllRemoved(IdRanges.union(widened));
  }

  /** Returns the entries of both states in id order, except those that a horizon rules out. */
  private static List<CrdtEntry> survivors(CrdtState a, CrdtState b) {
    List<CrdtEntry> entries = new ArrayList<>();
    int i = 0;
    int j = 0;
    while (i < a.getEntriesCount() || j < b.getEntriesCount()) {
      int order =
          i == a.getEntriesCount() || j == b.getEntriesCount()
              ? (i == a.getEntriesCount() ? 1 : -1)
              : Long.compare(a.getEntries(i).getId(), b.getEntries(j).getId());
      if (order == 0) {
        entries.add(Ties.greater(a.getEntries(i++), b.getEntries(j++)));
      } else {
        CrdtEntry entry = order < 0 ? a.getEntries(i++) : b.getEntries(j++);
        long othersHorizon = (order < 0 ? b : a).getHorizonMillis();
        if (othersHorizon == 0 || millis(entry) >= othersHorizon) {
          entries.add(entry);
        }
      }
    }
    return entries;
  }

  static long foldableFromMillis(CrdtState state) {
    List<IdRange> removed = state.getRemovedList();
    boolean worthwhile =
        state.getEntriesCount() == 0
            || removed.size() > state.getEntriesCount() + SPARE_RANGES
            // A single id usually hides a part row, which the fold deletes.
            || removed.stream().anyMatch(range -> range.getFirst() == range.getLast());
    return LongStream.concat(
            removed.stream().filter(range -> worthwhile).mapToLong(IdRange::getRemovedMillis),
            state.getEntriesList().stream()
                .mapToLong(CrdtEntry::getExpiresAtMillis)
                .filter(millis -> millis != 0))
        .min()
        .orElse(CrdtRows.NEVER);
  }

  private static long millis(CrdtEntry entry) {
    return stamp(entry).time().millis();
  }

  private static Stamp stamp(CrdtEntry entry) {
    return (Stamp) Version.parse(entry.getVersion().toByteArray());
  }
}
