package io.capstan.backup;

import io.capstan.backup.archive.Overlay;
import io.capstan.backup.archive.Window;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.protocol.FeedOptions;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The choice of the backup for a point-in-time restore, or of the reason for its refusal. */
final class RestorePoints {
  /** The time that a restore waits for a follower, which is three of its default intervals. */
  private static final Duration WAIT = Duration.ofSeconds(15);

  /** The age up to which a window's end may be that of a running follower. */
  private static final Duration FRESH = Duration.ofMinutes(1);

  private final BackupRepository repository;
  private final Terminal terminal;
  private final List<BackupManifest> backups;
  private final List<BackupManifest> bases;
  private List<Window> windows;

  /** Creates a choice among all backups, or only the one with the given ID. */
  RestorePoints(BackupRepository repository, @Nullable String id, Terminal terminal)
      throws IOException {
    this.repository = repository;
    this.terminal = terminal;
    if (id != null) {
      repository.requireId(id);
    }
    this.backups =
        repository.readable().stream()
            .filter(
                backup -> !backup.getEnded().isEmpty() && (id == null || id.equals(backup.getId())))
            .toList();
    if (backups.isEmpty()) {
      throw CommandFailed.usage(repository + " has no complete backup to start from", listHint());
    }
    this.bases = backups.stream().filter(repository.inventory()::hasAllFiles).toList();
    this.windows = repository.archive().windows(bases);
  }

  /**
   * Returns the point with the latest possible backup.
   *
   * @param time the commit time, or empty for the latest that all the keyspaces have reached
   * @param wanted the keyspaces, or none for all that existed at that time
   * @param live the target cluster, which only explains refusals
   */
  RestorePoint choose(
      OptionalLong time, Collection<String> wanted, ClusterView live, Duration timeout)
      throws IOException {
    Collection<String> names = wanted.isEmpty() ? allAt(time.orElse(Long.MAX_VALUE)) : wanted;
    requireArchived(names, live);
    long millis = time.orElseGet(() -> names.stream().mapToLong(this::endOf).min().orElseThrow());
    awaitArchive(millis, names, Collections.min(List.of(WAIT, timeout)));
    names.forEach(name -> requireOneState(name, millis));
    for (int i = bases.size() - 1; i >= 0; i--) {
      String id = bases.get(i).getId();
      List<Window> found =
          names.stream()
              .flatMap(
                  name ->
                      windowsOf(name)
                          .filter(
                              window ->
                                  window.contains(millis) && window.backup().getId().equals(id))
                          .limit(1))
              .toList();
      if (found.size() == names.size()) {
        return new RestorePoint(millis, found);
      }
    }
    throw CommandFailed.usage(
        "no single backup can restore %s to %s"
            .formatted(String.join(" and ", names), Instant.ofEpochMilli(millis)),
        "restore them one by one, each with exactly that time");
  }

  private List<String> allAt(long millis) {
    BackupManifest before =
        backups.stream()
            .filter(backup -> Instant.parse(backup.getBegun()).toEpochMilli() <= millis)
            .reduce(backups.get(0), (earlier, later) -> later);
    List<String> names =
        before.getCluster().getKeyspacesList().stream()
            .map(Keyspace::getName)
            .filter(name -> !TargetKeyspaces.isTemporary(name))
            .toList();
    if (names.isEmpty()) {
      throw CommandFailed.usage("backup " + before.getId() + " has no keyspaces", listHint());
    }
    return names;
  }

  private Stream<Window> windowsOf(String name) {
    return windows.stream().filter(window -> window.keyspace().getName().equals(name));
  }

  private long endOf(String name) {
    return windowsOf(name)
        .filter(window -> !window.isEmpty())
        .mapToLong(Window::untilMillis)
        .max()
        .orElse(0);
  }

  private void requireArchived(Collection<String> names, ClusterView live) {
    List<String> archived =
        names.stream().filter(name -> windowsOf(name).findAny().isPresent()).toList();
    if (archived.size() < names.size()) {
      throw CommandFailed.usage(
          names.stream()
              .filter(name -> !archived.contains(name))
              .map(name -> whyNotArchived(name, live))
              .collect(Collectors.joining("; ", "--at is not possible: ", "")),
          archived.isEmpty()
              ? "omit --at to restore a backup; only a STRONG keyspace with --feed is archived, by: kv backup follow "
                  + repository
              : "restore those without --at, and select the others: -k "
                  + String.join(" -k ", archived));
    }
  }

  private String whyNotArchived(String name, ClusterView live) {
    return backups.stream()
        .flatMap(backup -> backup.getCluster().getKeyspacesList().stream())
        .filter(keyspace -> keyspace.getName().equals(name))
        .reduce((earlier, later) -> later)
        .or(() -> live.keyspace(name))
        .map(
            keyspace ->
                FeedOptions.isOn(keyspace)
                        || live.keyspace(name).filter(FeedOptions::isOn).isPresent()
                    ? "keyspace \"%s\" has no archived changes after an intact backup"
                        .formatted(name)
                    : FeedSource.whyMissing(keyspace))
        .orElse("no backup has a keyspace \"%s\"".formatted(name));
  }

  private void awaitArchive(long millis, Collection<String> names, Duration limit)
      throws IOException {
    Instant now = Clocks.system().instant();
    if (millis > now.plus(WAIT).toEpochMilli()
        && names.stream().anyMatch(name -> endOf(name) < millis)) {
      throw CommandFailed.usage(
          "%s is in the future; this machine's clock reads %s"
              .formatted(Instant.ofEpochMilli(millis), now),
          "check the time and its zone");
    }
    Poll poll = new Poll(Ticker.system(), Duration.ofMillis(500));
    long deadline = poll.ticker().nanos() + limit.toNanos();
    for (boolean first = true;
        names.stream().anyMatch(name -> mayReach(name, millis, now))
            && poll.ticker().nanos() - deadline < 0
            && poll.pause();
        first = false) {
      if (first) {
        terminal.say("waiting for the archive to reach " + Instant.ofEpochMilli(millis));
      }
      windows = repository.archive().windows(bases);
    }
  }

  /** Returns true if a follower may be about to extend a keyspace's window to the time. */
  private boolean mayReach(String name, long millis, Instant now) {
    return endOf(name) < millis
        && windowsOf(name)
            .anyMatch(
                window ->
                    window.fromMillis() <= millis
                        && window.untilMillis() > now.minus(FRESH).toEpochMilli());
  }

  private void requireOneState(String name, long millis) {
    Instant time = Instant.ofEpochMilli(millis);
    Map<String, String> backupByFeed = new TreeMap<>();
    windowsOf(name)
        .filter(window -> window.contains(millis))
        .forEach(window -> backupByFeed.put(window.feed(), window.backup().getId()));
    if (backupByFeed.size() > 1) {
      throw CommandFailed.usage(
          "%s is ambiguous: the archive has %d keyspaces \"%s\" at that time"
              .formatted(time, backupByFeed.size(), name),
          "name the backup to start from: " + String.join(" or ", backupByFeed.values()));
    }
    if (backupByFeed.isEmpty()) {
      throw refusal(name, time);
    }
  }

  private CommandFailed refusal(String name, Instant time) {
    long millis = time.toEpochMilli();
    List<Window> widest = Window.widest(windowsOf(name).toList());
    Optional<Window> before =
        widest.stream()
            .filter(window -> window.untilMillis() < millis)
            .max(Comparator.comparingLong(Window::untilMillis));
    Optional<Window> after =
        widest.stream().filter(window -> window.fromMillis() > millis).findFirst();
    String follow = "kv backup follow " + repository + " --once";
    if (before.isEmpty()) {
      return after
          .map(
              first ->
                  CommandFailed.usage(
                      "%s is before the restorable window of keyspace \"%s\", which is %s"
                          .formatted(time, name, first),
                      listHint()))
          .orElseGet(
              () ->
                  CommandFailed.usage(
                      "keyspace \"%s\" has no restorable window yet".formatted(name),
                      "run: " + follow));
    }
    if (before.get().hasWrongClock()) {
      return Overlay.ambiguous(time, name);
    }
    if (after.isPresent()) {
      return CommandFailed.usage(
          "%s is in a gap of the archive of keyspace \"%s\"".formatted(time, name),
          "choose a time from %s, or from %s".formatted(before.get(), after.get()));
    }
    return CommandFailed.usage(
        "%s is after the restorable window of keyspace \"%s\", which is %s"
            .formatted(time, name, before.get()),
        "use --at latest; or, if the keyspace still exists, archive its later changes: " + follow);
  }

  private String listHint() {
    return "see: kv backup list " + repository;
  }
}
