package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.RestoreRun.Announced;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Every state that each keyspace has had, and the state that each backup has. The model reads
 * nothing from the backup location except the IDs that exist.
 */
final class OperatorModel {
  /** A keyspace from its creation to its drop or replacement. */
  static final class Life {
    final NavigableMap<Instant, Map<String, String>> states = new TreeMap<>();

    /** The time up to which a follower has reported that it has archived everything. */
    Instant archivedUntil = Instant.EPOCH;

    Map<String, String> rows() {
      return states.lastEntry().getValue();
    }

    Map<String, String> rowsAt(Instant time) {
      return Objects.requireNonNull(states.floorEntry(time), "no state at " + time).getValue();
    }
  }

  record Backup(String id, int cluster, boolean scheduled, Instant time, Map<String, Life> lives) {
    Life life(String name) {
      return Objects.requireNonNull(lives.get(name), id + " has no " + name);
    }
  }

  final Map<String, Life> live = new TreeMap<>();
  int cluster;
  private final NavigableMap<String, Backup> backups = new TreeMap<>();
  private Set<String> stored = Set.of();

  /** Records a new keyspace. The time precedes its creation. */
  void create(String name, Instant time, Map<String, String> rows) {
    live.put(name, new Life());
    write(name, time, rows);
  }

  /** Records a write. The time precedes it, and follows all earlier ones. */
  void write(String name, Instant time, Map<String, String> rows) {
    life(name).states.put(time, Map.copyOf(rows));
  }

  Life life(String name) {
    return Objects.requireNonNull(live.get(name));
  }

  /** Records the backups that exist after a command, of which the new ones are that command's. */
  void observe(Set<String> ids, boolean scheduled, Instant time) {
    stored = ids;
    ids.forEach(id ->
        backups.putIfAbsent(id, new Backup(id, cluster, scheduled, time, new HashMap<>(live))));
  }

  List<Backup> stored() {
    return backups.values().stream().filter(backup -> stored.contains(backup.id())).toList();
  }

  /** Asserts that the latest scheduled backups of this cluster, and all of others, still exist. */
  void assertKept(int keep) {
    List<Backup> own =
        backups.values().stream()
            .filter(backup -> backup.scheduled() && backup.cluster() == cluster)
            .toList();
    for (Backup backup : own.subList(Math.max(0, own.size() - keep), own.size())) {
      assertTrue(stored.contains(backup.id()), "--keep removed the scheduled " + backup.id());
    }
  }

  /** Returns the rows that a line of a plan promises. */
  Map<String, String> rowsOf(Announced plan) {
    Backup backup = backup(plan);
    Map<String, String> rows =
        backup.life(plan.keyspace()).rowsAt(plan.archive() ? plan.time() : backup.time());
    assertEquals(rows.size(), plan.rows(), "the announced number of rows");
    return rows;
  }

  /** Asserts that a restore without a source chose the latest scheduled backup. */
  void assertDefault(Announced plan) {
    assertEquals(1, stored().stream().map(Backup::cluster).distinct().count(), "clusters");
    assertFalse(plan.archive());
    List<Backup> scheduled = stored().stream().filter(Backup::scheduled).toList();
    if (scheduled.stream().anyMatch(backup -> backup.lives().containsKey(plan.keyspace()))) {
      assertEquals(scheduled.get(scheduled.size() - 1).id(), plan.backup(), "the default backup");
    }
  }

  /** Asserts that "latest" had one meaning, and that the restore chose the newest state. */
  void assertLatest(Announced plan) {
    String name = plan.keyspace();
    Life chosen = backup(plan).life(name);
    List<Backup> having = stored().stream().filter(each -> each.lives().containsKey(name)).toList();
    assertEquals(1, having.stream().map(Backup::cluster).distinct().count(), "clusters");
    Optional<Backup> scheduled = having.stream().filter(Backup::scheduled).reduce((a, b) -> b);
    assertTrue(
        scheduled.stream().allMatch(backup -> backup.life(name).equals(chosen)),
        "\"latest\" chose another keyspace than the scheduled backup has");
    Backup newest = having.get(having.size() - 1);
    assertEquals(newest.life(name), chosen, "\"latest\" chose an earlier keyspace");
    Instant known =
        newest.time().isAfter(chosen.archivedUntil) ? newest.time() : chosen.archivedUntil;
    assertTrue(
        chosen.states.tailMap(chosen.states.floorKey(known), true).containsValue(rowsOf(plan)),
        "\"latest\" is older than " + known);
  }

  private Backup backup(Announced plan) {
    return Objects.requireNonNull(backups.get(plan.backup()));
  }
}
