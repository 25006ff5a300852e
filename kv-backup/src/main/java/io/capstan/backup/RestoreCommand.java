package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.CapstanClient;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.RowLoad;
import io.capstan.client.shell.bulk.RowLoad.Loaded;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.output.Durations;
import io.capstan.client.shell.output.Json;
import io.capstan.runtime.Clocks;
import io.capstan.server.storage.StoreException;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kv backup restore}: writes the rows of a backup to a cluster. */
@Command(
    name = "restore",
    description = {
      "Writes the keyspaces of a backup to a cluster in which they are missing or empty.",
      "",
      "After a disaster, start a new cluster, with as many nodes as you like, and restore to it.",
      "Sessions and tokens of the old cluster are refused by the new one, and versions of rows from",
      "before mean nothing there. Files are checked first: of a damaged backup nothing is written.",
      "Rows that expire still do at the same time."
    },
    footer = {
      "%nExamples:",
      "  kv backup restore /mnt/backups                         the latest, all of it",
      "  kv backup restore /mnt/backups --keyspace orders --as orders_old",
      "                                                         to look at, beside the present one"
    })
final class RestoreCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Parameters(index = "0", paramLabel = "DIR", description = "Where the backups are.")
  private Path directory = Path.of("");

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "BACKUP",
      description = "Which; without it the latest that is complete. See kv backup list.")
  private String id = "";

  @Option(
      names = {"-k", "--keyspace"},
      paramLabel = "NAME",
      description = "Only this keyspace; may be given again.")
  private Set<String> wanted = new LinkedHashSet<>();

  @Option(names = "--as", paramLabel = "NAME", description = "Another name for the one keyspace.")
  private String as = "";

  @Option(
      names = "--overwrite",
      description =
          "Writes to keyspaces that have rows too. Use it to go on after an interruption.")
  private boolean overwrite;

  @Option(
      names = "--patience",
      paramLabel = "TIME",
      converter = Durations.class,
      defaultValue = "60s",
      description = "How long a row that cannot be written is tried again: ${DEFAULT-VALUE}.")
  private Duration patience = Duration.ofMinutes(1);

  @Option(names = "--json", description = "Prints JSON, one object a line.")
  private boolean json;

  private final Terminal terminal;

  RestoreCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws Exception {
    BackupDirectory backups = BackupDirectory.open(directory);
    try (AutoCloseable lock = backups.lockToRead();
        CapstanClient client = connection.open(terminal);
        StopSignal stop = new StopSignal()) {
      BackupManifest backup = backups.choose(id);
      terminal.say("backup %s of %s".formatted(backup.getId(), backup.getBegun()));
      Map<Keyspace, String> names = names(backup);
      requireComplete(backup);
      names.forEach((keyspace, name) -> requireRoom(client, keyspace, name));
      requireWhole(backups, backup);
      names.forEach((keyspace, name) -> make(client, keyspace, name));
      return restore(client, backups, backup, names).code();
    } catch (IOException e) {
      throw BackupDirectory.failure(e);
    } catch (StoreException e) {
      throw CommandFailed.usage(
          "the backup cannot be opened in %s: %s"
              .formatted(System.getProperty("java.io.tmpdir"), e.getMessage()),
          "make room there, or name another place: KV_JAVA_OPTS=-Djava.io.tmpdir=DIR");
    }
  }

  /** The keyspaces that are restored, and what each is called from now on. */
  private Map<Keyspace, String> names(BackupManifest backup) {
    Map<Keyspace, String> names = new LinkedHashMap<>();
    List<Keyspace> all = backup.getCluster().getKeyspacesList();
    for (String name : wanted) {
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
    if (wanted.isEmpty()) {
      all.forEach(keyspace -> names.put(keyspace, keyspace.getName()));
    }
    if (!as.isEmpty()) {
      if (names.size() != 1) {
        throw CommandFailed.usage(
            "--as names one keyspace, and %d are restored".formatted(names.size()),
            "say which with --keyspace");
      }
      names.replaceAll((keyspace, before) -> as);
    }
    return names;
  }

  private void requireComplete(BackupManifest backup) {
    if (backup.getEnded().isEmpty()) {
      throw CommandFailed.usage(
          "backup " + backup.getId() + " was interrupted, and has only a part",
          "restore another one; see: kv backup list " + directory);
    }
    if (backup.getWithoutCount() > 0) {
      terminal.warn(
          "this backup was made without %s: rows of EVENTUAL keyspaces that only it had are missing"
              .formatted(String.join(", ", backup.getWithoutList())));
    }
  }

  /** Refuses to mix the rows of a backup with others. */
  private void requireRoom(CapstanClient client, Keyspace keyspace, String name) {
    ClusterView cluster = client.cluster().toCompletableFuture().join();
    Optional<Keyspace> present = cluster.keyspace(name);
    if (present.isEmpty()) {
      return;
    }
    if (present.get().getMode() != keyspace.getMode()
        || present.get().getHashTags() != keyspace.getHashTags()
        || present.get().getLinearizableRegister() != keyspace.getLinearizableRegister()
        || present.get().hasHistory() != keyspace.hasHistory()
        || present.get().getSiblings() != keyspace.getSiblings()) {
      throw CommandFailed.usage(
          "the cluster has a keyspace \"%s\" of another kind".formatted(name),
          "restore to another name: --keyspace %s --as NAME".formatted(keyspace.getName()));
    }
    if (!overwrite && hasRows(client, name)) {
      throw CommandFailed.usage(
          "the cluster has a keyspace \"%s\" with rows".formatted(name),
          "restore to another name with --as; or to go on after an interruption, add --overwrite");
    }
  }

  private static boolean hasRows(CapstanClient client, String name) {
    Scanner scanner = client.keyspaceAsync(name).scan(ScanRange.all().keysOnly(true).limit(1));
    ScanPage page = scanner.nextPage().toCompletableFuture().join();
    while (page.rows().isEmpty() && !page.last()) {
      page = scanner.nextPage().toCompletableFuture().join();
    }
    return !page.rows().isEmpty();
  }

  private void requireWhole(BackupDirectory backups, BackupManifest backup) {
    try (Progress progress = new Progress(terminal)) {
      List<String> problems = new Verification(backups, progress).problems(backup);
      if (!problems.isEmpty()) {
        progress.close();
        problems.forEach(terminal::say);
        throw CommandFailed.usage(
            "backup %s is damaged; nothing was restored".formatted(backup.getId()),
            "restore another one; see: kv backup verify " + directory);
      }
    }
  }

  /**
   * Without a limit to the values, which may be lower than when the rows were written, and without
   * a journal of conflicts, which no keyspace begins with.
   */
  private static void make(CapstanClient client, Keyspace keyspace, String name) {
    KeyspaceOptions unlimited =
        keyspace.getOptions().toBuilder().clearMaxValueBytes().clearConflictJournal().build();
    if (client.cluster().toCompletableFuture().join().keyspace(name).isPresent()) {
      alter(client, name, unlimited);
      return;
    }
    if (keyspace.hasHistory()) {
      var made =
          client
              .admin()
              .createHistoryKeyspace(
                  name, keyspace.getHistory(), keyspace.getHashTags(), unlimited);
      var unused = made.toCompletableFuture().join();
      return;
    }
    if (keyspace.getLinearizableRegister() || keyspace.getSiblings()) {
      var special =
          keyspace.getSiblings()
              ? client.admin().createSiblingsKeyspace(name, unlimited)
              : client.admin().createRegisterKeyspace(name, unlimited);
      var unused = special.toCompletableFuture().join();
      return;
    }
    var made =
        keyspace.getHashTags()
            ? client.admin().createTaggedKeyspace(name, unlimited)
            : client.admin().createKeyspace(name, keyspace.getMode(), unlimited);
    var unused = made.toCompletableFuture().join();
  }

  /** Gives a keyspace options that it does not have yet. */
  private static void alter(CapstanClient client, String name, KeyspaceOptions wanted) {
    KeyspaceOptions now =
        client.cluster().toCompletableFuture().join().keyspace(name).orElseThrow().getOptions();
    AlterKeyspaceRequest.Builder request = AlterKeyspaceRequest.newBuilder().setName(name);
    if (now.getDefaultLevel() != wanted.getDefaultLevel()) {
      request.setDefaultLevel(wanted.getDefaultLevel());
    }
    if (now.getMaxValueBytes() != wanted.getMaxValueBytes()) {
      request.setMaxValueBytes(wanted.getMaxValueBytes());
    }
    if (now.getReadQuorum() != wanted.getReadQuorum()) {
      request.setReadQuorum(wanted.getReadQuorum());
    }
    if (now.getWriteQuorum() != wanted.getWriteQuorum()) {
      request.setWriteQuorum(wanted.getWriteQuorum());
    }
    if (now.getMinWrite() != wanted.getMinWrite()) {
      request.setMinWrite(wanted.getMinWrite());
    }
    if (now.getSyncIntervalMillis() != wanted.getSyncIntervalMillis()) {
      request.setSyncIntervalMillis(wanted.getSyncIntervalMillis());
    }
    if (now.getConflictJournal() != wanted.getConflictJournal()) {
      request.setConflictJournal(wanted.getConflictJournal());
    }
    if (!now.equals(wanted)) {
      var unused = client.admin().alterKeyspace(request.build()).toCompletableFuture().join();
    }
  }

  private Exit restore(
      CapstanClient client,
      BackupDirectory backups,
      BackupManifest backup,
      Map<Keyspace, String> names)
      throws IOException, InterruptedException {
    try (OpenBackup open = new OpenBackup(backups, backup)) {
      for (Map.Entry<Keyspace, String> each : names.entrySet()) {
        String name = each.getValue();
        terminal.say("restoring " + name);
        KeyspaceRows rows = open.rows(each.getKey(), Clocks.system());
        Loaded loaded = new RowLoad(terminal, patience).run(client.keyspaceAsync(name), rows);
        if (!loaded.complete()) {
          terminal.say("kv: interrupted: keyspace \"%s\" has a part of its rows".formatted(name));
          terminal.say("    run the same command again with --overwrite");
          return Exit.UNAVAILABLE;
        }
        alter(client, name, each.getKey().getOptions());
        print(name, loaded.rows(), rows.expired());
      }
    }
    return Exit.OK;
  }

  private void print(String name, long rows, long expired) {
    if (json) {
      Json.print(
          terminal.out(),
          fields -> {
            fields.writeStringField("keyspace", name);
            fields.writeNumberField("rows", rows);
            fields.writeNumberField("expired", expired);
          });
      return;
    }
    String also = expired == 0 ? "" : String.format(Locale.ROOT, "; %,d have expired", expired);
    terminal.out().println(String.format(Locale.ROOT, "keyspace %s: %,d rows%s", name, rows, also));
  }
}
