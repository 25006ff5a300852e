package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.storage.LockMode;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.output.Durations;
import io.capstan.error.CapstanException;
import io.capstan.protocol.FeedOptions;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code kv backup follow} command. */
@Command(
    name = "follow",
    description = {
      "Archives the change feeds of keyspaces, so that restore --at can return them to any time.",
      "",
      "Runs until it is stopped, and resumes where the archive ends. It takes a backup, called a",
      "base, whenever a keyspace has none to start from. Schedule kv backup create --keep too,",
      "which shortens restores, and removes old changes and bases."
    },
    footer = {
      "%nExamples:",
      "  kv backup follow /mnt/backups                 all keyspaces with a change feed",
      "  kv backup follow /mnt/backups --once          archives up to now, then exits",
      "  kv backup follow s3://backups/prod -k orders --metrics 127.0.0.1:7690"
    })
final class FollowCommand implements Callable<Integer> {
  // The pauses between steps: the shortest, with nothing to read, and after a failure.
  private static final Poll PAUSE = new Poll(Ticker.system(), Duration.ofMillis(25));
  private static final Duration IDLE = Duration.ofMillis(200);
  private static final Duration FAILING = Duration.ofSeconds(1);

  // The limits of --once on the time without progress, and on backups.
  private static final long STALL_NANOS_MAX = Duration.ofMinutes(1).toNanos();
  private static final int BACKUPS_MAX = 3;

  @Mixin private ConnectionFlags connection = new ConnectionFlags();

  @Mixin private Location location = new Location();

  @Option(
      names = {"-k", "--keyspace"},
      paramLabel = "NAME",
      description = "Archives only this keyspace; may be repeated.")
  private Set<String> wanted = new LinkedHashSet<>();

  /** Outlives a connection, because it remembers renames. */
  private @Nullable FollowedNames followed;

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      converter = Durations.class,
      defaultValue = "5s",
      description = "How often to store the new changes; default: ${DEFAULT-VALUE}.")
  private Duration interval = Duration.ofSeconds(5);

  @Option(names = "--once", description = "Exits once the current time can be restored.")
  private boolean once;

  @Option(
      names = "--metrics",
      paramLabel = "HOST:PORT",
      description = "Serves the archive's lag to Prometheus at /metrics, without authentication.")
  private @Nullable String metrics;

  @Option(
      names = "--without",
      paramLabel = "NODE",
      description = "Skips this node when taking a base backup, even if the node is up.")
  private Set<String> without = new LinkedHashSet<>();

  private final Terminal terminal;

  FollowCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    BackupStorage storage = location.open(terminal);
    try (StopSignal stop = new StopSignal();
        storage;
        var lag = new ArchiveLag(Clocks.system())) {
      if (metrics != null) {
        lag.listen(metrics);
      }
      BackupRepository backups = BackupRepository.openOrMake(storage);
      for (boolean first = true; !follow(backups, lag, stop, first); first = false) {
        terminal.warn("the cluster was recovered or replaced, which ends all restorable windows");
        Calls.backOff();
      }
      return Exit.OK.code();
    } catch (IOException e) {
      throw storage.failure(e);
    }
  }

  /** Returns false if the cluster has a new identity, which needs a new client. */
  private boolean follow(BackupRepository backups, ArchiveLag lag, StopSignal stop, boolean first) {
    FollowedNames names = Objects.requireNonNullElseGet(followed, () -> new FollowedNames(wanted));
    followed = names;
    try (CapstanClient client = connection.open(terminal);
        var drops = new DropWatch(client.admin(), names);
        var background = new FollowerBackups(() -> backUp(client, stop), terminal)) {
      var retries = new Retries(first ? Duration.ZERO : Duration.ofDays(1), terminal, stop::asked);
      var unused = retries.get(() -> await(client.cluster()));
      ClusterView cluster = retries.get(() -> await(client.admin().latestCluster()));
      backups.readable().forEach(backup -> backups.requireCluster(backup, cluster));
      if (first) {
        requireFeeds(cluster);
        requireRole(client);
      }
      if (once) {
        drops.close(); // drops would keep waiting for this command after it has exited
      }
      var follower = new Follower(backups, drops, names, interval, lag, terminal);
      try {
        run(client, follower, background, stop);
        return true;
      } catch (CapstanException wrongCluster) {
        return false;
      } finally {
        follower.finish();
      }
    }
  }

  private void run(
      CapstanClient client, Follower follower, FollowerBackups background, StopSignal stop) {
    Ticker ticker = Ticker.system();
    long progressNanos = ticker.nanos();
    for (boolean more = true; more && !stop.asked(); ) {
      boolean busy = follower.step(client);
      if (once && follower.hasCaughtUp()) {
        return;
      }
      background.step(follower.archivers());
      progressNanos = busy || background.isRunning() ? ticker.nanos() : progressNanos;
      boolean stalled =
          ticker.nanos() - progressNanos > STALL_NANOS_MAX || background.attempts() > BACKUPS_MAX;
      more = !(once && stalled) && (busy || pause(follower));
    }
    if (once) {
      throw CommandFailed.unavailable(
          "the archive has not reached the current time",
          "fix any cause above, then run the same command again");
    }
  }

  /** Waits for the next step, but only briefly while a drop waits. Returns false if interrupted. */
  private static boolean pause(Follower follower) {
    var unused =
        PAUSE.pause() && PAUSE.until(follower.isFailing() ? FAILING : IDLE, follower::isAwaited);
    return !Thread.currentThread().isInterrupted();
  }

  private void requireFeeds(ClusterView cluster) {
    String hint = "in a STRONG keyspace without history, run: kv keyspace alter NAME --feed 24h";
    for (String name : wanted) {
      Keyspace keyspace =
          cluster
              .keyspace(name)
              .orElseThrow(() ->
                  CommandFailed.usage(
                      "there is no keyspace \"" + name + "\"", "see: kv keyspace list"));
      if (!FeedOptions.isOn(keyspace)) {
        throw CommandFailed.usage(
            FeedSource.whyMissing(keyspace) + ", so it cannot be archived", hint);
      }
    }
    if (cluster.keyspaces().stream().noneMatch(FeedOptions::isOn)) {
      if (once) {
        throw CommandFailed.usage("no keyspace has a change feed", hint);
      }
      terminal.warn("no keyspace has a change feed yet; " + hint);
    } else if (wanted.isEmpty()) {
      cluster.keyspaces().stream()
          .filter(keyspace -> !FeedOptions.isOn(keyspace))
          .forEach(keyspace ->
              terminal.say(FeedSource.whyMissing(keyspace) + ", so it is not archived"));
    }
  }

  /** Fails at once if the user cannot back up, rather than when a backup is first needed. */
  private static void requireRole(CapstanClient client) {
    var unused = await(client.admin().exportUsers());
  }

  /** Keeps only the last interrupted backup, because attempts can fail for days. */
  private static void removeFailedAttempts(BackupRepository backups, ClusterView cluster)
      throws IOException {
    List<String> failed =
        backups.readable().stream()
            .filter(backup -> backup.getEnded().isEmpty())
            .filter(backup -> Manifests.cluster(backup).equals(Manifests.cluster(cluster)))
            .map(BackupManifest::getId)
            .toList();
    if (failed.size() > 1) {
      var unused =
          backups.storage().whileLocked(() -> backups.remove(failed.subList(0, failed.size() - 1)));
    }
  }

  /**
   * Takes a base through a separate storage instance, whose lock ends with the backup. If another
   * command completes a backup during the wait for the lock, returns that one instead.
   */
  private BackupManifest backUp(CapstanClient client, StopSignal stop) {
    BackupStorage storage = location.open(terminal);
    try (storage;
        Progress progress = new Progress(terminal)) {
      BackupRepository backups = BackupRepository.openOrMake(storage);
      List<String> known = backups.starts().stream().map(BackupManifest::getId).toList();
      backups.lock(LockMode.ADD, terminal);
      for (BackupManifest backup : backups.starts()) {
        if (!known.contains(backup.getId())) {
          return backup;
        }
      }
      removeFailedAttempts(backups, await(client.cluster()));
      return storage.whileLocked(() ->
          new BackupRun(client, backups, without, Clocks.system(), stop, progress).runAsBase());
    } catch (IOException e) {
      throw storage.failure(e);
    }
  }
}
