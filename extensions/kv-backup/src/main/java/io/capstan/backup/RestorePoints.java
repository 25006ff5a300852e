package io.capstan.backup;

import io.capstan.backup.archive.Overlay;
import io.capstan.backup.archive.Window;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The times that the archive can restore from some backups, and the reasons why not others. */
final class RestorePoints {
  /** The time that a restore waits for a follower, which is three of its default intervals. */
  private static final Duration WAIT = Duration.ofSeconds(15);

  /** The age up to which a window's end may be that of a running follower. */
  static final Duration FRESH = Duration.ofMinutes(1);

  private final BackupRepository repository;
  private final Terminal terminal;
  private final BackupCatalog backups;
  private final List<BackupManifest> bases;
  private List<Window> windows;

  RestorePoints(BackupRepository repository, BackupCatalog backups, Terminal terminal)
      throws IOException {
    this.repository = repository;
    this.terminal = terminal;
    this.bases = backups.where(repository.inventory()::hasAllFiles).backups();
    this.backups = backups;
    this.windows = readWindows();
  }

  private List<Window> readWindows() throws IOException {
    return repository.archive().windows(bases).stream().map(backups::untilRenamed).toList();
  }

  /** Returns true if a keyspace has a window, which may still be empty. */
  boolean isArchived(String name) {
    return windowsOf(name).findAny().isPresent();
  }

  /** Returns true if a keyspace has a window, and not only an earlier one with its name. */
  boolean isArchived(Keyspace keyspace) {
    return windowsOf(keyspace.getName())
        .anyMatch(window -> window.keyspace().getIncarnation() == keyspace.getIncarnation());
  }

  Stream<Window> windowsOf(String name) {
    return windows.stream().filter(window -> window.keyspace().getName().equals(name));
  }

  /** Returns the last restorable time of a keyspace, or 0. */
  long endOf(String name) {
    return windowsOf(name)
        .filter(window -> !window.isEmpty())
        .mapToLong(Window::untilMillis)
        .max()
        .orElse(0);
  }

  boolean contain(long millis, List<String> names) {
    return names.stream().allMatch(name -> containing(name, millis).findAny().isPresent());
  }

  private Stream<Window> containing(String name, long millis) {
    return windowsOf(name).filter(window -> window.contains(millis));
  }

  /** Returns the keyspaces' states at a time, each from the latest backup that leads to it. */
  List<RestoreSource> at(long millis, List<String> names) {
    names.forEach(name -> requireOneState(name, millis));
    List<RestoreSource> sources =
        names.stream()
            .map(name ->
                containing(name, millis)
                    .max(Comparator.comparing(window -> window.backup().getId()))
                    .orElseThrow())
            .map(window -> RestoreSource.of(window, millis))
            .toList();
    if (sources.stream().map(each -> Manifests.cluster(each.backup())).distinct().count() > 1) {
      throw CommandFailed.usage(
          "at %s, %s were in different clusters"
              .formatted(Instant.ofEpochMilli(millis), String.join(" and ", names)),
          "restore them one by one, each with exactly that time");
    }
    return sources;
  }

  /** Waits briefly if a running follower is about to archive a time. */
  void await(long millis, List<String> names, Duration timeout) throws IOException {
    Instant now = Clocks.system().instant();
    if (millis > now.plus(WAIT).toEpochMilli()
        && names.stream().anyMatch(name -> endOf(name) < millis)) {
      throw CommandFailed.usage(
          "%s is in the future; this machine's clock reads %s"
              .formatted(Instant.ofEpochMilli(millis), now),
          "check the time and its zone");
    }
    Poll poll = new Poll(Ticker.system(), Duration.ofMillis(500));
    long deadline = poll.ticker().nanos() + Collections.min(List.of(WAIT, timeout)).toNanos();
    for (boolean first = true;
        names.stream().anyMatch(name -> mayReach(name, millis, now))
            && poll.ticker().nanos() - deadline < 0
            && poll.pause();
        first = false) {
      if (first) {
        terminal.say("waiting for the archive to reach " + Instant.ofEpochMilli(millis));
      }
      windows = readWindows();
    }
  }

  /** Returns true if a follower may be about to extend a keyspace's window to the time. */
  private boolean mayReach(String name, long millis, Instant now) {
    return endOf(name) < millis
        && windowsOf(name)
            .anyMatch(window ->
                window.fromMillis() <= millis
                    && window.untilMillis() > now.minus(FRESH).toEpochMilli());
  }

  private void requireOneState(String name, long millis) {
    Instant time = Instant.ofEpochMilli(millis);
    Map<String, String> backupByFeed = new TreeMap<>();
    containing(name, millis)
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
    String follow =
        repository.command("follow")
            + " --once   with the --server or --dir of the cluster that was backed up";
    if (before.isEmpty()) {
      return after
          .map(first ->
              CommandFailed.usage(
                  "%s is before the restorable window of keyspace \"%s\", which is %s"
                      .formatted(time, name, first),
                  listHint()))
          .orElseGet(() ->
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
    return "see: " + repository.command("list");
  }
}
