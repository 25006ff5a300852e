package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.backup.consumer.ConsumerRestore;
import io.capstan.backup.storage.BackupStorage;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.output.Durations;
import io.capstan.client.shell.output.ShellWords;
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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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
      "After a disaster, start a new cluster of any size, and restore to it with --at latest.",
      "To roll a live keyspace back, add --replace. The command verifies the files and prints",
      "its plan before it writes anything. If it is unclear which backup is meant, it refuses.",
      "Versions, revisions and fencing tokens continue above all earlier ones,",
      "and watchers get a compaction error. Rows keep their expiry times, but a row-by-row"
          + " restore delays each by the latency of its write."
    },
    footer = {
      "%nExamples:",
      "  kv backup restore /mnt/backups --at latest --plan      shows what would be restored",
      "  kv backup restore /mnt/backups --at latest             the newest state of everything",
      "  kv backup restore /mnt/backups                         the latest scheduled backup",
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
      description =
          "The backup to restore; default: the latest from kv backup create. See kv backup list.")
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
          "Restores the state at a time that kv backup follow has archived: 2026-12-24T13:05:00Z, '2026-12-24 14:05 +01:00', '5m ago' or latest. Commit times are within 500 ms of the nodes' median clock. Keyspaces without archived changes come from BACKUP, or with latest from their last backup.")
  private @Nullable String at;

  @Option(
      names = "--overwrite",
      description =
          "Merges the backup into keyspaces that already have rows. Use it to continue"
              + " after an interruption. Rows that are not in the backup stay. Newer siblings"
              + " and counts may stay too, and so may deletions of siblings, set elements, map"
              + " fields and counters.")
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
          "Creates the backup's users that the cluster lacks, with their grants and"
              + " tokens, and gives existing users their missing grants on the restored"
              + " keyspaces. This happens by default when you restore everything to another"
              + " cluster that has none of these users, unless you give --replace without --at"
              + " latest.")
  private @Nullable Boolean users;

  @Option(
      names = "--patience",
      paramLabel = "TIME",
      converter = Durations.class,
      defaultValue = "60s",
      description =
          "How long to retry a row, file or request that fails; default: ${DEFAULT-VALUE}.")
  private Duration timeout = Duration.ofMinutes(1);

  @Option(names = "--plan", description = "Shows what would be restored, and changes nothing.")
  private boolean planOnly;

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
      var retries = new Retries(timeout, terminal, stop::asked);
      ClusterView cluster = await(client.cluster());
      RestorePlan plan = plan(backups, time, cluster);
      var checks = new RestoreChecks(plan, backups, terminal);
      UserRestore.Plan userPlan = retries.get(() -> planUsers(client, plan, cluster));
      // With --replace, only "--at latest" implies --users, and the hint names a fixed time
      // instead.
      checks.announce(cluster, replace && users == null && !userPlan.created().isEmpty());
      new LaterChanges(cluster).warnings(plan, replace).forEach(terminal::warn);
      Runnable checkTargets =
          () -> {
            if (id == null && isWhole()) {
              checks.requireNoOmittedRestore(cluster);
            }
            retries.run(() -> checks.requireUsableTargets(client, replace, overwrite));
          };
      if (!planOnly) {
        checkTargets.run(); // before the slow steps
      }
      try (var open = new OpenSources()) {
        try (Progress progress = Progress.logging(terminal, Ticker.system())) {
          checks.requireIntact(progress, stop::asked);
          open.open(plan.sources(), backups, location.temporary(), progress, stop::asked);
        }
        var consumers =
            new ConsumerRestore(client, terminal, retries, method(), open.withConsumers(plan));
        consumers.plan(
            backups.archive(),
            cluster.keyspaces().stream().filter(TargetKeyspaces::isOpen).toList());
        print(new PlanOutput(plan, open, userPlan, consumers, cluster, replace));
        if (planOnly) {
          if (users == null) {
            grants(plan).report(client, terminal, "add --users, or run this after the restore");
          }
          checkTargets.run();
          return Exit.OK.code();
        }
        LoadCalls calls = retries.get(() -> new LoadCalls(client.admin(), timeout, stop::asked));
        try (var files =
            new FileRestore(calls, open::of, location.uploads(), terminal, startNanos)) {
          boolean sameCluster = isOf(cluster, plan);
          applySettings(client, plan, sameCluster, retries);
          var rows = new RowRestore(client, plan, open, files, consumers, retries, json);
          if (!(replace ? rows.replace() : rows.merge(sameCluster, overwrite))) {
            return Exit.UNAVAILABLE.code();
          }
        }
      }
      userPlan.apply(client, retries, terminal);
      retries.run(() -> restoreGrants(client, plan));
      return (replace ? Exit.OK : awaitIndexes(client, plan, retries)).code();
    } catch (StoreException e) {
      throw CommandFailed.usage(
          "the backup cannot be opened in %s: %s".formatted(location.temporary(), e.getMessage()),
          "free up space there, or choose another directory: --temp-dir DIR");
    }
  }

  /** Waits last, because applications that do not query can already work. */
  private Exit awaitIndexes(CapstanClient client, RestorePlan plan, Retries retries) {
    var indexes = new IndexRestore(client, retries);
    if (plan.targets().values().stream().allMatch(name -> indexes.awaitBuilds(name, name))) {
      return Exit.OK;
    }
    terminal.say("kv: interrupted: all rows are restored, and the builds of indexes continue");
    terminal.say("    see: kv index list");
    return Exit.UNAVAILABLE;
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

  private RestorePlan plan(BackupRepository backups, OptionalLong time, ClusterView cluster)
      throws IOException {
    // "5m ago" would mean another time when a hint is followed.
    String when = time.isPresent() ? Instant.ofEpochMilli(time.getAsLong()).toString() : "latest";
    var request =
        new SourceChoice.Request(
            id, List.copyOf(wanted), !as.isEmpty(), options(), at == null ? "" : " --at " + when);
    var choice = new SourceChoice(backups, request, cluster, terminal, Clocks.system().instant());
    List<RestoreSource> sources;
    try {
      if (time.isPresent()) {
        sources = choice.at(time.getAsLong(), timeout);
      } else {
        sources = at == null ? choice.ofBackup() : choice.latest();
      }
    } catch (CommandFailed refusal) {
      throw choice.withFormerNames(refusal);
    }
    BackupCatalog related = choice.all().ofClusterOf(sources.get(0).backup());
    var omissions =
        new Omissions(related, backups.archive().windows(related.backups()), at != null);
    return new RestorePlan(sources, targets(sources), omissions.of(sources, !wanted.isEmpty()));
  }

  /** Returns the options that decide what is written, for hints that repeat the command. */
  private String options() {
    StringBuilder text = new StringBuilder();
    wanted.forEach(name -> text.append(" -k ").append(ShellWords.quoted(name)));
    as.forEach(name -> text.append(" --as ").append(ShellWords.quoted(name)));
    text.append(replace ? " --replace" : "").append(overwrite ? " --overwrite" : "");
    if (users != null) {
      text.append(users ? " --users" : " --no-users");
    }
    return text.append(planOnly ? " --plan" : "").toString();
  }

  private Map<Keyspace, String> targets(List<RestoreSource> sources) {
    if (!as.isEmpty() && sources.size() != as.size()) {
      throw CommandFailed.usage(
          "--as requires a single keyspace, but %d are selected".formatted(sources.size()),
          "select one with --keyspace, or give one --as for each");
    }
    Map<Keyspace, String> targets = new LinkedHashMap<>();
    for (RestoreSource source : sources) {
      targets.put(source.keyspace(), as.isEmpty() ? source.name() : as.get(targets.size()));
    }
    return targets;
  }

  /** Restores users by default only to a new cluster: elsewhere, they were removed on purpose. */
  private UserRestore.Plan planUsers(CapstanClient client, RestorePlan plan, ClusterView cluster) {
    List<ExportedUser> stored = plan.newestBackup().getUsersList();
    boolean isLatest = at != null && RestoreTimes.isLatest(at);
    boolean byDefault = isWhole() && !isOf(cluster, plan) && (!replace || isLatest);
    return stored.isEmpty() || !(users == null ? byDefault : users)
        ? UserRestore.none(stored)
        : UserRestore.plan(client, stored, users == null);
  }

  private ConsumerRestore.Method method() {
    if (replace) {
      return ConsumerRestore.Method.REPLACE;
    }
    return overwrite ? ConsumerRestore.Method.OVERWRITE : ConsumerRestore.Method.FILL;
  }

  /** A restore prints its plan to standard error, because programs parse its results. */
  private void print(PlanOutput plan) {
    if (planOnly && json) {
      plan.printJson(terminal.out());
    } else {
      plan.printText(planOnly ? terminal.out() : terminal.err(), terminal);
    }
  }

  private void applySettings(
      CapstanClient client, RestorePlan plan, boolean sameCluster, Retries retries) {
    var settings = new SettingsRestore(client, plan.newestBackup().getCluster(), terminal);
    if (!sameCluster) {
      retries.run(() -> settings.applyToCluster(plan.targets().keySet(), isWhole()));
    }
    if (!replace) {
      // The backup's own cluster has running clients, and --overwrite promises to keep rows.
      boolean mayRecreate = !sameCluster && !overwrite;
      plan.targets()
          .forEach((keyspace, name) ->
              retries.run(() -> settings.applyToExisting(keyspace, name, mayRecreate)));
    }
  }

  private boolean isWhole() {
    return wanted.isEmpty() && as.isEmpty();
  }

  private static boolean isOf(ClusterView cluster, RestorePlan plan) {
    return Manifests.cluster(plan.newestBackup()).equals(Manifests.cluster(cluster));
  }

  /**
   * Reports the grants that existing users have lost since the backup, for example because a drop
   * revoked them. Only {@code --users} adds them, because they may have been revoked on purpose.
   */
  private void restoreGrants(CapstanClient client, RestorePlan plan) {
    if (users == null) {
      grants(plan).report(client, terminal, "run");
    } else if (users) {
      grants(plan).add(client, terminal);
    }
  }

  private static GrantRestore grants(RestorePlan plan) {
    Set<String> restored =
        plan.sources().stream()
            .filter(source -> source.name().equals(plan.target(source)))
            .map(RestoreSource::name)
            .collect(Collectors.toSet());
    return new GrantRestore(plan.newestBackup().getUsersList(), restored);
  }
}
