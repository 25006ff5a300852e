package io.capstan.backup;

import io.capstan.backup.archive.Window;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.protocol.FeedOptions;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The choice of the backup and the time from which a restore takes each keyspace. If a request has
 * more than one reasonable meaning, it is refused, and the hint names the backups to choose from.
 * All sources of one restore are of one cluster.
 */
final class SourceChoice {
  /**
   * A request to restore.
   *
   * @param id the backup that the operator has named, if any
   * @param wanted the selected keyspaces, or none for all
   * @param copies true if the keyspaces are restored under other names
   * @param options the command's options, each after a space, without the time and the connection
   * @param at the option {@code --at} after a space, or nothing
   */
  record Request(
      @Nullable String id, List<String> wanted, boolean copies, String options, String at) {}

  private final BackupRepository repository;
  private final DefaultBackups defaults;
  private final Request request;
  private final ClusterView live;
  private final Terminal terminal;
  private final BackupCatalog all;

  /** The backups that the request allows. */
  private final BackupCatalog allowed;

  SourceChoice(
      BackupRepository repository,
      Request request,
      ClusterView live,
      Terminal terminal,
      Instant now) {
    this.repository = repository;
    this.request = request;
    this.live = live;
    this.terminal = terminal;
    this.defaults = new DefaultBackups(repository, now, request.options() + request.at());
    this.all = defaults.complete();
    String id = request.id();
    this.allowed = id == null ? all : new BackupCatalog(List.of(defaults.named(id)));
    if (allowed.backups().isEmpty()) {
      throw defaults.noBackup();
    }
  }

  BackupCatalog all() {
    return all;
  }

  /** Adds to a refusal the earlier names under which backups have the selected keyspaces. */
  CommandFailed withFormerNames(CommandFailed refusal) {
    String hints =
        request.wanted().stream()
            .flatMap(name -> new LaterChanges(live).formerNameHint(all, name).stream())
            .collect(Collectors.joining("; "));
    return hints.isEmpty() || refusal.exit() != Exit.USAGE
        ? refusal
        : CommandFailed.usage(String.valueOf(refusal.getMessage()), refusal.hint() + "; " + hints);
  }

  /** Chooses the state of one backup. */
  List<RestoreSource> ofBackup() {
    BackupManifest backup = named().orElseGet(() -> defaults.scheduled(request.wanted()));
    return namesIn(backup).stream().map(name -> from(backup, name)).toList();
  }

  /** Chooses the state at a commit time, and waits up to {@code timeout} for the archive. */
  List<RestoreSource> at(long millis, Duration timeout) throws IOException {
    BackupManifest before =
        allowed
            .where(backup -> Instant.parse(backup.getBegun()).toEpochMilli() <= millis)
            .latest()
            .orElse(allowed.backups().get(0));
    List<String> names = namesIn(before);
    var points = new RestorePoints(repository, allowed, terminal);
    // A keyspace that was converted to EVENTUAL still has the windows from before.
    List<String> archived =
        names.stream()
            .filter(points::isArchived)
            .filter(
                name -> !isEventual(before, name) || points.endOf(name) >= millis || hasFeed(name))
            .toList();
    if (archived.isEmpty() || (archived.size() < names.size() && named().isEmpty())) {
      BackupCatalog earlier = allowed.where(backup -> endMillis(backup) <= millis);
      throw notArchived(without(names, archived), archived, earlier);
    }
    points.await(millis, archived, timeout);
    List<RestoreSource> sources = new ArrayList<>(points.at(millis, archived));
    for (String name : without(names, archived)) {
      if (endMillis(before) > millis) {
        throw CommandFailed.usage(
            "backup %s ended at %s, so its keyspace \"%s\" can have later writes than %s"
                .formatted(before.getId(), before.getEnded(), name, Instant.ofEpochMilli(millis)),
            "name an earlier backup, or a later time; see: " + repository.command("list"));
      }
      sources.add(from(before, name));
    }
    return inOrderOf(names, sources);
  }

  /** Chooses the newest state of each keyspace, from the archive or else from its last backup. */
  List<RestoreSource> latest() throws IOException {
    BackupManifest newest = named().orElseGet(() -> defaults.newest(request.wanted()));
    BackupCatalog backups = allowed.ofClusterOf(newest);
    List<String> names = namesIn(newest);
    var points = new RestorePoints(repository, backups, terminal);
    List<RestoreSource> stored =
        names.stream().map(name -> lastStored(backups, name, newest)).toList();
    List<String> archived =
        stored.stream()
            .filter(source -> points.endOf(source.name()) > 0)
            .filter(source -> points.isArchived(source.keyspace()))
            .map(RestoreSource::name)
            .toList();
    if (named().isEmpty()) {
      stored.forEach(
          source -> defaults.requireOneKeyspace(source, points, !isOfLiveCluster(newest)));
      List<String> serving =
          without(names, archived).stream().filter(name -> isServing(newest, name)).toList();
      if (!serving.isEmpty()) {
        throw notArchived(serving, without(names, serving), backups);
      }
    }
    List<String> together = request.wanted().isEmpty() ? followed(archived, points) : archived;
    List<RestoreSource> sources =
        new ArrayList<>(
            advance(
                stored.stream().filter(each -> together.contains(each.name())).toList(), points));
    for (RestoreSource source : stored) {
      if (!together.contains(source.name())) {
        sources.addAll(advance(List.of(source), points));
      }
    }
    return inOrderOf(names, sources);
  }

  /**
   * Returns a keyspace in its last backup. A base skips failed nodes without asking the operator,
   * and can then lack any of the EVENTUAL rows, so an earlier backup of those is preferred.
   */
  private RestoreSource lastStored(BackupCatalog backups, String name, BackupManifest newest) {
    RestoreSource last = from(backups.with(name).latest().orElse(newest), name);
    if (last.keyspace().getMode() != Mode.MODE_EVENTUAL) {
      return last;
    }
    return backups
        .withIncarnationOf(last.keyspace())
        .where(backup -> backup.getWithoutCount() == 0 || !repository.isBase(backup))
        .latest()
        .map(backup -> from(backup, name))
        .orElse(last);
  }

  /**
   * Returns the keyspaces that were followed until the archive's end. One that was dropped earlier
   * must not hold them back.
   */
  private List<String> followed(List<String> archived, RestorePoints points) throws IOException {
    List<String> existing = new ArrayList<>();
    for (String name : archived) {
      // Earlier windows can be of a keyspace that the current one has replaced.
      Optional<Window> last =
          points.windowsOf(name).max(Comparator.comparingLong(Window::untilMillis));
      if (!isDropped(last.orElseThrow())) {
        existing.add(name);
      }
    }
    long end = existing.stream().mapToLong(points::endOf).max().orElse(0);
    return existing.stream()
        .filter(name -> points.endOf(name) >= end - RestorePoints.FRESH.toMillis())
        .toList();
  }

  private boolean isDropped(Window window) throws IOException {
    int incarnation = window.keyspace().getIncarnation();
    return isOfLiveCluster(window.backup())
        ? live.keyspaces().stream().noneMatch(keyspace -> keyspace.getIncarnation() == incarnation)
        : repository.archive().isDropped(window.chain().name());
  }

  /** Advances keyspaces to the last time that all have reached, unless their backup is newer. */
  private static List<RestoreSource> advance(List<RestoreSource> stored, RestorePoints points) {
    List<String> names = stored.stream().map(RestoreSource::name).toList();
    OptionalLong end = names.stream().mapToLong(points::endOf).min();
    if (end.isEmpty()) {
      return stored;
    }
    long millis = end.getAsLong();
    RestoreSource first = stored.get(0);
    boolean prefersBackup =
        stored.stream().allMatch(first::isSimultaneousWith)
            && (millis < first.millis() || !points.contain(millis, names));
    return prefersBackup ? stored : points.at(millis, names);
  }

  /**
   * Returns true if a keyspace still serves in the backup's cluster. A backup is not its latest
   * state, so the operator must name the backup to roll it back.
   */
  private boolean isServing(BackupManifest backup, String name) {
    return !request.copies() && isOfLiveCluster(backup) && live.keyspace(name).isPresent();
  }

  private boolean isOfLiveCluster(BackupManifest backup) {
    return Manifests.cluster(backup).equals(Manifests.cluster(live));
  }

  private Optional<BackupManifest> named() {
    return request.id() == null ? Optional.empty() : allowed.latest();
  }

  private List<String> namesIn(BackupManifest backup) {
    List<String> names =
        request.wanted().isEmpty() ? BackupCatalog.names(backup) : request.wanted();
    if (names.isEmpty()) {
      throw CommandFailed.usage(
          "backup " + backup.getId() + " has no keyspaces",
          "name another one; see: " + repository.command("list"));
    }
    return names;
  }

  private RestoreSource from(BackupManifest backup, String name) {
    Optional<Keyspace> keyspace = BackupCatalog.keyspace(backup, name);
    if (keyspace.isPresent()) {
      return RestoreSource.of(backup, keyspace.get());
    }
    throw CommandFailed.usage(
        "backup %s has no keyspace \"%s\"".formatted(backup.getId(), name),
        "it has: "
            + String.join(", ", BackupCatalog.names(backup))
            + all.with(name)
                .latest()
                .map(
                    other -> "; the latest backup with \"%s\" is %s".formatted(name, other.getId()))
                .orElse(""));
  }

  /** Returns the refusal of keyspaces without archived changes, with a backup that has them. */
  private CommandFailed notArchived(
      List<String> missing, List<String> others, BackupCatalog candidates) {
    BackupCatalog suitable =
        candidates.where(backup -> BackupCatalog.names(backup).containsAll(missing));
    String advice =
        suitable
            .where(backup -> !repository.isBase(backup))
            .latest()
            .or(suitable::latest)
            .map(backup ->
                "to take those from a backup instead, name it: %s %s%s"
                    .formatted(
                        repository.command("restore"),
                        backup.getId(),
                        request.options() + (others.isEmpty() ? "" : request.at())))
            .orElse("no backup has those at that time; see: " + repository.command("list"));
    return CommandFailed.usage(
        missing.stream()
            .map(this::whyNotArchived)
            .collect(Collectors.joining("; ", "--at is not possible: ", "")),
        others.isEmpty()
            ? "only a STRONG keyspace with --feed is archived, by kv backup follow; " + advice
            : "to leave those out, select the others: -k %s; %s"
                .formatted(String.join(" -k ", others), advice));
  }

  private String whyNotArchived(String name) {
    return allowed
        .with(name)
        .latest()
        .flatMap(backup -> BackupCatalog.keyspace(backup, name))
        .or(() -> live.keyspace(name))
        .map(keyspace ->
            FeedOptions.isOn(keyspace) || hasFeed(name)
                ? "keyspace \"%s\" has no archived changes after an intact backup".formatted(name)
                : FeedSource.whyMissing(keyspace))
        .orElse("no backup has a keyspace \"%s\"".formatted(name));
  }

  private static boolean isEventual(BackupManifest backup, String name) {
    return BackupCatalog.keyspace(backup, name)
        .filter(keyspace -> keyspace.getMode() == Mode.MODE_EVENTUAL)
        .isPresent();
  }

  private boolean hasFeed(String name) {
    return live.keyspace(name).filter(FeedOptions::isOn).isPresent();
  }

  private static long endMillis(BackupManifest backup) {
    return Instant.parse(backup.getEnded()).toEpochMilli();
  }

  private static List<String> without(List<String> names, List<String> excluded) {
    return names.stream().filter(name -> !excluded.contains(name)).toList();
  }

  private static List<RestoreSource> inOrderOf(List<String> names, List<RestoreSource> sources) {
    return sources.stream()
        .sorted(Comparator.comparingInt(source -> names.indexOf(source.name())))
        .toList();
  }
}
