package io.capstan.backup;

import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.storage.LockMode;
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
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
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
          "Afterward, removes this cluster's older backups, and keeps the latest N and"
              + " those that --keep-window needs. The backups that kv backup follow took do"
              + " not count toward N.")
  private @Nullable Integer keep;

  @Option(
      names = "--keep-window",
      paramLabel = "TIME",
      converter = WindowLength.class,
      description =
          "With --keep, how long archived changes and the last backup of a dropped"
              + " keyspace are kept. By default, changes are kept for their feed's retention,"
              + " and such a backup for 7d.")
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
      backups.lock(LockMode.ADD, terminal);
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
      BackupManifest done;
      try {
        done =
            backups
                .storage()
                .whileLocked(() ->
                    new BackupRun(client, backups, without, Clocks.system(), stop, progress).run());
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
      var retention = new RetentionRun(backups, done, client, terminal);
      retention.warnOfPermanentBackups();
      if (keep != null) {
        retention.apply(new RetentionPolicy(keep, keepWindow));
      }
    }
    return Exit.OK.code();
  }

  private void print(BackupManifest done, double seconds) {
    if (json) {
      JsonWriter.print(terminal.out(), fields -> ListCommand.write(done, false, fields));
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
}
