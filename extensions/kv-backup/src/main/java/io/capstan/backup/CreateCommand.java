package io.capstan.backup;

import io.capstan.backup.archive.Window;
import io.capstan.backup.archive.WindowRetention;
import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.CapstanClient;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Durations;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Ticker;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv backup create} command. */
@Command(
    name = "create",
    description = {
      "Backs up all keyspaces and users of a running cluster.",
      "",
      "The backup contains every write that was acknowledged before the command started. Its",
      "STRONG keyspaces are a snapshot of one instant. If the command is interrupted,",
      "the next backup reuses the files that were already copied."
    },
    footer = {
      "%nExamples:",
      "  kv backup create /mnt/backups",
      "  kv backup create /mnt/backups --keep 7      from cron, each night",
      "  kv backup create /mnt/backups --without n3  n3 is permanently lost",
      "  kv backup create s3://backups/prod --s3-endpoint https://s3.example.com"
    })
final class CreateCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Mixin private Location location = new Location();

  @Option(
      names = "--keep",
      paramLabel = "N",
      description =
          "Afterward, removes all but this cluster's latest N backups, and those that --keep-window needs.")
  private @Nullable Integer keep;

  @Option(
      names = "--keep-window",
      paramLabel = "TIME",
      converter = WindowLength.class,
      description =
          "With --keep, how far back restore --at must still reach; default: each feed's retention.")
  private @Nullable Duration keepWindow;

  static final class WindowLength implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return Durations.parse(text, Duration.ofDays(36_500));
    }
  }

  @Option(
      names = "--without",
      paramLabel = "NODE",
      description = "Skips this node; rows of EVENTUAL keyspaces that only it has are omitted.")
  private Set<String> without = new LinkedHashSet<>();

  @Option(names = "--json", description = "Prints JSON, one object per line.")
  private boolean json;

  private final Terminal terminal;

  CreateCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws Exception {
    if (keep != null) {
      CommandFailed.requireRange("--keep", keep, 1, Integer.MAX_VALUE, "give at least 1");
    } else if (keepWindow != null) {
      throw CommandFailed.usage("--keep-window only limits what --keep removes", "add --keep N");
    }
    BackupStorage storage = location.open(terminal);
    // The stop signal is closed last, so that an interrupted command still releases its lock.
    try (StopSignal stop = new StopSignal();
        storage) {
      BackupRepository backups = BackupRepository.openOrMake(storage);
      backups.lock(terminal);
      return create(backups, stop);
    } catch (IOException e) {
      throw storage.failure(e);
    }
  }

  private int create(BackupRepository backups, StopSignal stop) throws IOException {
    Ticker ticker = Ticker.system();
    long start = ticker.nanos();
    try (CapstanClient client = connection.open(terminal);
        Progress progress = new Progress(terminal)) {
      var run = new BackupRun(client, backups, without, Clocks.system(), stop, progress);
      BackupManifest done;
      try {
        done = backups.storage().whileLocked(run::run);
      } catch (CommandFailed | CapstanException e) {
        if (!stop.asked()) {
          throw e;
        }
        progress.close(); // now: the process exits once the stop signal is closed
        terminal.say("kv: interrupted");
        terminal.say("    run the same command again: it copies only what is missing");
        return Exit.UNAVAILABLE.code();
      }
      progress.close();
      print(done, (ticker.nanos() - start) / 1e9);
      removeOldest(backups, done, run);
    }
    return Exit.OK.code();
  }

  private void print(BackupManifest done, double seconds) {
    if (json) {
      JsonWriter.print(terminal.out(), fields -> ListCommand.write(done, fields));
      return;
    }
    terminal
        .out()
        .println(
            String.format(
                Locale.ROOT,
                "backup %s: %d keyspaces, %s, of which %s are new, in %.1f s",
                done.getId(),
                done.getCluster().getKeyspacesCount(),
                ByteSizes.text(Sizes.of(done)),
                ByteSizes.text(done.getNewBytes()),
                seconds));
  }

  /**
   * Applies {@code --keep} to one cluster's backups. Backups that cannot be restored do not count.
   * Backups of an earlier cluster with the same name are kept, because they may be the only copy of
   * its data.
   */
  private void removeOldest(BackupRepository backups, BackupManifest created, BackupRun run)
      throws IOException {
    String cluster = Manifests.cluster(created);
    List<BackupManifest> all = backups.readable();
    BackupRepository.Inventory inventory = backups.inventory();
    List<String> complete =
        all.stream()
            .filter(backup -> Manifests.cluster(backup).equals(cluster))
            .filter(backup -> !backup.getEnded().isEmpty() && inventory.hasAllFiles(backup))
            .map(BackupManifest::getId)
            .toList();
    long others = all.stream().filter(backup -> !Manifests.cluster(backup).equals(cluster)).count();
    if (others > 0) {
      terminal.warn(
          "backups of another cluster with the same name stay until you remove them (%d); see: kv backup list %s"
              .formatted(others, location));
    }
    for (BackupManifest backup : all) {
      if (backup.getFeedsCount() > 0
          && !backup.getEnded().isEmpty()
          && !inventory.hasAllFiles(backup)) {
        terminal.warn(
            "backup %s lacks files, and keeps all later changes in the archive until you run: kv backup remove %s %s"
                .formatted(backup.getId(), location, backup.getId()));
      }
    }
    warnOfFutureDates(BackupIds.after(complete, created.getId()));
    List<String> expired =
        new ArrayList<>(
            keep == null ? List.of() : BackupIds.expired(complete, created.getId(), keep));
    for (BackupManifest backup : all) {
      if (run.sawRestoreFrom(backup) && expired.remove(backup.getId())) {
        terminal.warn(
            "backup %s is kept, because an unfinished restore needs it".formatted(backup.getId()));
      }
    }
    if (!expired.isEmpty()) {
      keepWindows(backups, created, expired);
    }
    if (!expired.isEmpty()) {
      RemoveCommand.remove(terminal, backups, expired);
    }
  }

  /** Takes the backups that the retained part of a window needs out of {@code expired}. */
  private void keepWindows(BackupRepository backups, BackupManifest created, List<String> expired)
      throws IOException {
    long now = Instant.parse(created.getEnded()).toEpochMilli();
    List<Window> windows = backups.windows();
    Map<String, Long> retention = new HashMap<>();
    windows.forEach(
        window ->
            retention.merge(
                window.feed(), window.keyspace().getFeed().getRetentionMillis(), Math::max));
    ToLongFunction<Window> horizon =
        window ->
            now
                - (keepWindow != null
                    ? keepWindow.toMillis()
                    : retention.getOrDefault(window.feed(), 0L));
    for (Window window : WindowRetention.needed(windows, expired, horizon)) {
      expired.remove(window.backup().getId());
      terminal.say(
          "backup %s is kept for the restorable window of keyspace %s"
              .formatted(window.backup().getId(), window.keyspace().getName()));
    }
  }

  private void warnOfFutureDates(List<String> ids) {
    if (!ids.isEmpty()) {
      terminal.warn(
          "some backups are dated in the future: %s. --keep neither counts nor removes them. Check this machine's clock; if it is correct, remove them: kv backup remove %s BACKUP"
              .formatted(String.join(", ", ids), location));
    }
  }
}
