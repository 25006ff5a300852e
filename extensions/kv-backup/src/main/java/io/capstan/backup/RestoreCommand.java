package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.output.Durations;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Ticker;
import io.capstan.server.storage.StoreException;
import io.capstan.v1.ExportedUser;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv backup restore} command, which writes the rows of a backup to a cluster. */
@Command(
    name = "restore",
    description = {
      "Restores the keyspaces of a backup, and in a new cluster its users too.",
      "",
      "After a disaster, start a new cluster of any size and restore to it. To roll a live"
          + " keyspace",
      "back to the backup's state, add --replace. Files are verified first: nothing is written from"
          + " a corrupt",
      "backup. Versions, revisions and fencing tokens continue above all earlier ones,",
      "and watchers get a compaction error. Rows keep their original expiry times."
    },
    footer = {
      "%nExamples:",
      "  kv backup restore /mnt/backups                         the whole latest backup",
      "  kv backup restore /mnt/backups --keyspace orders --replace",
      "                                                         discards all later changes to"
          + " orders",
      "  kv backup restore /mnt/backups --keyspace orders --as orders_old",
      "                                                         a copy next to the current keyspace",
      "  kv backup restore /mnt/backups -k orders -k stock --at '5m ago' --replace",
      "                                                         needs kv backup follow"
    })
final class RestoreCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Mixin private Location location = new Location();

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "BACKUP",
      description = "The backup to restore; default: the latest complete one. See kv backup list.")
  private @Nullable String id;

  @Option(
      names = {"-k", "--keyspace"},
      paramLabel = "NAME",
      description = "Restores only this keyspace; may be repeated.")
  private Set<String> wanted = new LinkedHashSet<>();

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "Restores a keyspace under this name; give one for each --keyspace, in order.")
  private List<String> as = new ArrayList<>();

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "Restores the state at a time that kv backup follow has archived: 2026-12-24T13:05:00Z, '2026-12-24 14:05 +01:00', '5m ago' or latest. Commit times are within 500 ms of the nodes' median clock.")
  private @Nullable String at;

  @Option(
      names = "--overwrite",
      description =
          "Merges the backup into keyspaces that have rows: rows that it does not have stay, and so"
              + " may newer siblings and counts. Deletions of siblings, set elements, map fields and counters may stay too. Use it to continue after an interruption.")
  private boolean overwrite;

  @Option(
      names = "--replace",
      description =
          "Returns keyspaces to the backup's state. They are loaded under temporary names, and then"
              + " swapped in atomically. All writes until then are lost.")
  private boolean replace;

  @Option(
      names = "--users",
      negatable = true,
      description =
          "Creates the backup's users that the cluster lacks, with their grants and tokens,"
              + " and gives existing users their missing grants on the restored keyspaces."
              + " Default: only when a whole backup is restored, without --replace, to another"
              + " cluster that has none of them.")
  private @Nullable Boolean users;

  @Option(
      names = "--patience",
      paramLabel = "TIME",
      converter = Durations.class,
      defaultValue = "60s",
      description = "How long to retry a row, file or request that fails: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ofMinutes(1);

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  private final Terminal terminal;

  RestoreCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws Exception {
    checkFlags();
    OptionalLong time =
        at == null
            ? OptionalLong.empty()
            : RestoreTimes.parse(at, Clocks.system().instant(), ZoneId.systemDefault());
    BackupStorage storage = location.open(terminal);
    // The stop signal is closed last, so that an interrupted command still releases its lock.
    try (StopSignal stop = new StopSignal();
        storage) {
      BackupRepository backups = BackupRepository.open(storage);
      backups.lockToRead(terminal);
      return restore(backups, time, stop);
    } catch (IOException e) {
      throw storage.failure(e);
    }
  }

  private int restore(BackupRepository backups, OptionalLong time, StopSignal stop)
      throws IOException, InterruptedException {
    long startNanos = Ticker.system().nanos();
    try (CapstanClient client = connection.open(terminal)) {
      RestorePoint point =
          at == null
              ? null
              : new RestorePoints(backups, id, terminal)
                  .choose(time, wanted, await(client.cluster()), timeout);
      BackupManifest backup = choose(backups, point);
      Map<Keyspace, String> names = names(backup, point == null ? wanted : point.keyspaces());
      requireComplete(backup);
      ClusterView cluster = client.cluster().toCompletableFuture().join();
      if (id == null && wanted.isEmpty() && as.isEmpty()) {
        requireNoOmittedRestore(cluster, backup);
      }
      var retries = new Retries(timeout, terminal, stop::asked);
      var settings = new SettingsRestore(client, backup.getCluster(), terminal);
      if (replace) {
        requireReplaceSupport(cluster);
      } else {
        names.forEach(
            (keyspace, name) ->
                retries.run(
                    () ->
                        requireUsableTarget(
                            client,
                            FileRestore.sourceOf(
                                backup,
                                keyspace,
                                Optional.ofNullable(point).map(RestorePoint::time)),
                            keyspace,
                            name)));
      }
      OmittedKeyspaces.warn(backups, backup, names.keySet(), cluster, terminal);
      requireIntact(backups, backup, stop);
      boolean sameCluster = Manifests.cluster(backup).equals(Manifests.cluster(cluster));
      LoadCalls calls = retries.get(() -> new LoadCalls(client.admin(), timeout, stop::asked));
      try (OpenBackup open = new OpenBackup(backups.storage(), backup, location.temporary());
          FileRestore files =
              new FileRestore(calls, open, location.uploads(), terminal, startNanos)) {
        if (point != null) {
          try (Progress progress = Progress.logging(terminal, Ticker.system())) {
            open.advanceTo(point, backups.archive(), progress, stop::asked);
          }
        }
        if (!sameCluster) {
          retries.run(
              () -> settings.applyToCluster(names.keySet(), wanted.isEmpty() && as.isEmpty()));
        }
        if (!replace) {
          // The backup's own cluster has running clients, and --overwrite promises to keep rows.
          boolean mayRecreate = !sameCluster && !overwrite;
          names.forEach(
              (keyspace, name) ->
                  retries.run(() -> settings.applyToExisting(keyspace, name, mayRecreate)));
        }
        var rows = new RowRestore(client, open, files, terminal, retries, json);
        if (!(replace ? rows.replace(names) : rows.merge(names, sameCluster, overwrite))) {
          return Exit.UNAVAILABLE.code();
        }
      }
      restoreUsers(client, backup, sameCluster, retries);
      retries.run(() -> restoreGrants(client, backup, names));
      return Exit.OK.code();
    } catch (StoreException e) {
      throw CommandFailed.usage(
          "the backup cannot be opened in %s: %s".formatted(location.temporary(), e.getMessage()),
          "free up space there, or choose another directory: --temp-dir DIR");
    }
  }

  private void checkFlags() {
    if (as.size() > 1 && (as.size() != wanted.size() || Set.copyOf(as).size() < as.size())) {
      throw CommandFailed.usage(
          "each --as needs its own --keyspace, and a different name",
          "write for example: -k orders --as orders_old -k stock --as stock_old");
    }
    if (replace && overwrite) {
      throw CommandFailed.usage(
          "--overwrite merges rows, and --replace discards them", "give one of the two");
    }
    if ("".equals(id) || as.contains("")) {
      throw CommandFailed.usage(
          "the name of the %s is empty".formatted("".equals(id) ? "backup" : "keyspace for --as"),
          "check for an unset variable");
    }
  }

  private BackupManifest choose(BackupRepository backups, @Nullable RestorePoint point) {
    Instant now = Clocks.system().instant();
    BackupManifest backup =
        point != null ? point.backup() : backups.choose(id == null ? "" : id, now);
    terminal.say(
        "backup %s of %s, cluster %s"
            .formatted(backup.getId(), backup.getBegun(), Manifests.cluster(backup)));
    if (point != null) {
      // "5m ago" and "latest" mean another time in the next run.
      terminal.say(
          "with the changes up to %s; to repeat or resume this restore, pass exactly that time"
              .formatted(point.time()));
    }
    if (BackupIds.isInFuture(backup.getId(), now)) {
      terminal.warn("this backup is dated in the future; this machine's clock reads " + now);
    }
    return backup;
  }

  /**
   * Rejects a latest backup that would leave a keyspace closed, such as one made during its
   * restore.
   */
  private static void requireNoOmittedRestore(ClusterView cluster, BackupManifest latest) {
    Set<String> targets =
        latest.getCluster().getKeyspacesList().stream()
            .map(Keyspace::getName)
            .collect(Collectors.toSet());
    for (Keyspace keyspace : cluster.keyspaces()) {
      if (keyspace.hasLoad()
          && !targets.contains(keyspace.getName())
          && targets.stream()
              .noneMatch(name -> TargetKeyspaces.isTemporaryOf(name, keyspace.getName()))) {
        throw CommandFailed.usage(
            "keyspace \"%s\" is partially restored from %s, and the latest backup omits it"
                .formatted(keyspace.getName(), keyspace.getLoad().getSource()),
            "name the backup to restore");
      }
    }
  }

  private static void requireReplaceSupport(ClusterView cluster) {
    if (!Feature.KEYSPACE_REPLACEMENT.isIn(cluster.toProto())) {
      throw CommandFailed.unavailable(
          "--replace is not available while the cluster can be downgraded to release 2",
          "upgrade all nodes, then run: kv admin upgrade --finish");
    }
  }

  /** Returns the keyspaces to restore, each with its target name. */
  private Map<Keyspace, String> names(BackupManifest backup, Collection<String> selected) {
    Map<Keyspace, String> names = new LinkedHashMap<>();
    List<Keyspace> all = backup.getCluster().getKeyspacesList();
    for (String name : selected) {
      Keyspace keyspace =
          all.stream()
              .filter(each -> each.getName().equals(name))
              .findFirst()
              .orElseThrow(
                  () ->
                      CommandFailed.usage(
                          "backup %s has no keyspace \"%s\"".formatted(backup.getId(), name),
                          "it has: "
                              + String.join(", ", all.stream().map(Keyspace::getName).toList())));
      names.put(keyspace, name);
    }
    if (selected.isEmpty()) {
      all.forEach(keyspace -> names.put(keyspace, keyspace.getName()));
    }
    if (!as.isEmpty()) {
      if (names.size() != as.size()) {
        throw CommandFailed.usage(
            "--as requires a single keyspace, but %d are selected".formatted(names.size()),
            "select one with --keyspace, or give one --as for each");
      }
      Iterator<String> renamed = as.iterator();
      names.replaceAll((keyspace, before) -> renamed.next());
    }
    return names;
  }

  private void requireComplete(BackupManifest backup) {
    if (backup.getEnded().isEmpty()) {
      throw CommandFailed.usage(
          "backup " + backup.getId() + " was interrupted and is incomplete",
          "restore another one; see: kv backup list " + location);
    }
    if (backup.getWithoutCount() > 0) {
      terminal.warn(
          "this backup was made without %s: rows of EVENTUAL keyspaces that only it had are missing"
              .formatted(String.join(", ", backup.getWithoutList())));
      OmittedRegions.warnings(new ClusterView(backup.getCluster()), backup.getWithoutList())
          .forEach(terminal::warn);
    }
  }

  /** Rejects a target keyspace of another kind or, without {@code --overwrite}, one with rows. */
  private void requireUsableTarget(
      CapstanClient client, String origin, Keyspace keyspace, String name) {
    ClusterView cluster = client.cluster().toCompletableFuture().join();
    Optional<Keyspace> present = cluster.keyspace(name);
    if (present.isEmpty()) {
      return;
    }
    if (!TargetKeyspaces.areCompatible(present.get(), keyspace)) {
      throw CommandFailed.usage(
          "the cluster has a keyspace \"%s\" of another kind".formatted(name),
          "add --replace, or restore to another name: --keyspace %s --as NAME"
              .formatted(keyspace.getName()));
    }
    if (present.get().hasLoad()) {
      String source = present.get().getLoad().getSource();
      if (!source.equals(origin)) {
        throw CommandFailed.usage(
            "keyspace \"%s\" is partially restored from %s".formatted(name, source),
            "to resume, name that backup, and its time if it has one; to discard its rows, add --replace");
      }
    } else if (!overwrite && TargetKeyspaces.hasRows(client, name)) {
      throw CommandFailed.usage(
          "the cluster has a keyspace \"%s\" with rows".formatted(name),
          "to discard them, add --replace; to restore to another name, use --as; to resume after an"
              + " interruption, add --overwrite");
    }
  }

  private void requireIntact(BackupRepository backups, BackupManifest backup, StopSignal stop)
      throws IOException {
    backups.storage().requireSpaceToFetch(Sizes.of(backup));
    try (Progress progress = Progress.logging(terminal, Ticker.system())) {
      List<String> problems =
          Verification.fetching(backups.storage(), progress, stop::asked).problems(backup);
      if (!problems.isEmpty()) {
        progress.close();
        problems.forEach(terminal::say);
        throw CommandFailed.usage(
            "backup %s is corrupt; nothing was restored".formatted(backup.getId()),
            "restore another one; see: kv backup verify " + location);
      }
    }
  }

  /**
   * Creates the missing users. By default this happens only in a new cluster, because elsewhere a
   * user may have been removed on purpose.
   */
  private void restoreUsers(
      CapstanClient client, BackupManifest backup, boolean sameCluster, Retries retries) {
    boolean fullRestore = !sameCluster && !replace && wanted.isEmpty() && as.isEmpty();
    if (backup.getUsersCount() == 0 || !(users == null ? fullRestore : users)) {
      return;
    }
    List<ExportedUser> missing =
        retries.get(() -> UserRestore.missing(client, backup.getUsersList()));
    String names = missing.stream().map(ExportedUser::getName).collect(Collectors.joining(", "));
    if (missing.isEmpty()) {
      return;
    }
    if (users == null && missing.size() < backup.getUsersCount()) {
      terminal.warn(
          "the backup's users were not restored, because some of them already exist; to create %s, add --users"
              .formatted(names));
      return;
    }
    retries.run(
        () ->
            UserRestore.missing(client, missing).forEach(user -> UserRestore.create(client, user)));
    terminal.say("restored users: " + names);
  }

  /**
   * Reports the grants that existing users have lost since the backup, for example because a drop
   * revoked them. Only {@code --users} adds them, because they may have been revoked on purpose.
   */
  private void restoreGrants(
      CapstanClient client, BackupManifest backup, Map<Keyspace, String> names) {
    Set<String> restored =
        names.keySet().stream()
            .filter(keyspace -> keyspace.getName().equals(names.get(keyspace)))
            .map(Keyspace::getName)
            .collect(Collectors.toSet());
    GrantRestore grants = new GrantRestore(backup.getUsersList(), restored);
    if (users == null) {
      grants.report(client, terminal);
    } else if (users) {
      grants.add(client, terminal);
    }
  }
}
